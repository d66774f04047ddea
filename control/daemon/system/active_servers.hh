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

  /// returns: whether it is a new one.
  bool on_figures(std::string_view server_id, clock::time_point now);
  void on_shutdown(std::string_view server_id);
  /// Forgets those that have been silent for too long. returns: the number of the others.
  std::size_t count(clock::time_point now);

  static constexpr std::size_t servers_max = 1024;

 private:
  /// Five times the longest pause between two messages, as in nats-server.
  static constexpr auto silence_max = std::chrono::seconds(150);

  std::map<std::string, clock::time_point, std::less<>> heard_;
};

}  // namespace wirebird::control
