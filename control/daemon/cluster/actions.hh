#pragma once

#include "control/registry/cluster_types.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Where one kind of clients reaches this server and the others, `host:port`.
struct url_lists {
  std::vector<std::string> own{};
  std::vector<std::string> others{};
};

/// One attempt to connect to another server.
struct dial_attempt {
  std::uint64_t dial = 0;              ///< number of the attempt, never 0
  host_port address;                   ///< an address, never a name
  std::uint32_t configured_route = 0;  ///< from 1, in the order of `routes`; 0: an implicit route
  bool needs_login = false;            ///< the peer requires a user; wirebird knows the password
  protocol::route_connect connect;
  std::string name{};  ///< of the host that has this address, for TLS; empty: none is known
};

/// What the state machine of the cluster orders. Calls must not call the state machine back.
class cluster_actions {
 public:
  /// INFO for connections that open from now on.
  virtual void set_info(const protocol::route_info&) = 0;
  /// Ends with on_opened() or on_dial_failed().
  virtual void dial(const dial_attempt&) = 0;
  /// Ends with on_resolved(). `is_configured`: comes before names that other servers sent.
  virtual void resolve(const std::string& host, bool is_configured) = 0;
  /// The route carries messages from now on. `connect`: nullptr if the peer sent none.
  virtual void register_route(std::uint64_t route, const protocol::route_info& peer,
                              const protocol::route_connect* connect) = 0;
  /// Sends INFO about this server or, `is_gossip`, about another one.
  virtual void send_info(std::uint64_t route, const protocol::route_info&, bool is_gossip) = 0;
  /// `error`: text of an -ERR line before the end; empty: none. Ends with on_closed().
  virtual void close_route(std::uint64_t route, std::string_view error,
                           std::string_view reason) = 0;
  /// For clients: the cluster's name, and where they reach its servers.
  virtual void set_client_urls(const std::string& cluster, const url_lists& plain,
                               const url_lists& websocket) = 0;
  virtual void log(std::string_view text) = 0;

 protected:
  ~cluster_actions() = default;
};

}  // namespace wirebird::control
