#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::control {

/// The other servers of the cluster that publish their figures. On the loop.
class active_servers {
 public:
  using clock = std::chrono::steady_clock;

  /// How a nats-server counts the sender when it reviews the size of its meta group.
  struct role {
    bool is_broker;      ///< its storage engine is a server of its own
    bool lacks_storage;  ///< also true for the broker of release 09e2da61 or c6165be
    bool is_node;        ///< one event describes a Wirebird server and its clustered engine
  };

  /// returns: whether it is a new one.
  bool on_figures(std::string_view server_id, clock::time_point now, role = {});
  void on_shutdown(std::string_view server_id);
  /// Forgets those that have been silent for too long. returns: the number of the others.
  std::size_t count(clock::time_point now);
  /// returns: the number of nodes if a server lacks storage, and otherwise 0.
  [[nodiscard]] std::size_t nodes_if_any_lacks_storage() const noexcept;
  [[nodiscard]] bool is_storing_nats_server(std::string_view server_id) const noexcept;

  static constexpr std::size_t servers_max = 1024;

 private:
  /// Five times the longest pause between two messages, as in nats-server.
  static constexpr auto silence_max = std::chrono::seconds(150);

  struct server {
    clock::time_point heard_at;
    role as;
  };

  std::map<std::string, server, std::less<>> heard_;
};

}  // namespace wirebird::control
