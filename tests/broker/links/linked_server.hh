#pragma once

#include "tests/broker/auth_stub.hh"
#include "tests/broker/route/servers.hh"

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::broker {

/// Every server has these accounts, and a user and a leaf remote of the same name for each.
inline constexpr std::array<const char*, 2> simulated_accounts{"A", "B"};

struct cluster_plan {
  std::size_t servers = 1;
  bool has_gateways = false;
  std::optional<std::size_t> hub{};  ///< the cluster that its servers dial as leaf nodes
};

/// A server in memory with routes, gateways and leaf connections. Its workers run in random order,
/// and its logins and the registrations of its links take a random time.
class linked_server final : private route_sink {
 public:
  linked_server(std::size_t cluster_number, std::size_t number, const cluster_plan&, random&);
  linked_server(const linked_server&) = delete;
  linked_server& operator=(const linked_server&) = delete;

  /// Runs a few iterations.
  void run(instant now);
  void shutdown() { server_.shutdown(); }

  // Each of these makes a connection on a random worker.
  wire& accept_client();
  wire& accept(protocol::link_kind);
  wire& dial(protocol::link_kind, const std::string& account);

  const std::size_t cluster;
  const std::string name;

 private:
  struct registration {
    route_identity link;
    std::string peer;
  };

  bool on_route_opened(const route_identity&) noexcept override { return true; }
  bool on_route_info(const route_identity&, std::string_view json) noexcept override;
  bool on_route_connect(const route_identity&, std::string_view) noexcept override { return true; }
  void on_route_closed(const route_identity&, std::string_view) noexcept override {}
  void on_dial_failed(std::uint64_t, std::string_view) noexcept override {}
  void register_links();
  template <typename Open>
  wire& connect(const Open&);

  random& choices_;
  std::uint64_t dials_ = 0;
  std::vector<registration> unregistered_;
  std::deque<auth_stub> logins_;  ///< by worker
  server server_;
};

}  // namespace wirebird::broker
