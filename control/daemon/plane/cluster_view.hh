#pragma once

#include "control/daemon/plane/gateway_view.hh"
#include "control/daemon/plane/leaf_settings.hh"
#include "control/daemon/plane/link_state.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// The cluster as pages show it; the shared memory has the figures of its routes.
struct cluster_view {
  struct route {
    std::uint64_t id = 0;  ///< connection id
    std::string peer_id;
    std::string peer_name;
    std::string ip;  ///< the peer's end of the connection, with `port`
    std::uint16_t port = 0;
    bool is_own_dial = false;              ///< this server dialled
    bool is_configured = false;            ///< because of its option `routes`
    bool is_leaving = false;               ///< the peer is in lame duck mode
    protocol::subject_rules import_rules;  ///< the peer's
    protocol::subject_rules export_rules;
    std::string gateway_url{};                 ///< where other clusters dial the peer
    std::vector<std::string> leafnode_urls{};  ///< where leaf nodes dial it
    std::vector<std::string> client_urls{};    ///< where clients connect to it
  };

  bool is_on = false;  ///< this server has a port for routes
  std::string name;
  std::string host;  ///< listen address for routes, with `port`
  std::uint16_t port = 0;
  std::vector<std::string> urls{};            ///< configured routes
  std::vector<std::string> client_urls{};     ///< `connect_urls` of INFO for clients
  std::vector<std::string> websocket_urls{};  ///< the same for WebSocket clients
  protocol::subject_rules import_rules;
  protocol::subject_rules export_rules;
  std::vector<route> routes{};
  bool is_complete = false;  ///< every configured or discovered server has a route
  gateway_view gateways{};
  leaf_settings leaf{};
  std::vector<std::string> warnings{};  ///< sentences on messages that this cluster loses
  std::vector<link_state> dialled{};
};

}  // namespace wirebird::control
