// Decides when to read the streams of other servers although no reader has asked for them. Only
// its own server lists a stream without replicas, so that list must be here before the server dies.
// It asks for a server's totals, and for its list only if they have changed. On the loop.
#pragma once

#include "control/daemon/tier/roster.hh"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::control::tier {

/// Invariant: on_tick() asks at most one server, and no server more often than every `pause`.
class stream_census {
 public:
  struct actions {
    /// The answer to a JSZ request without options goes to on_totals().
    std::function<void(const std::string& id)> ask_for_totals;
    std::function<void(const std::string& id)> read_list;
    std::function<void(const std::string& id)> forget_list;
  };

  explicit stream_census(actions to_do) : to_do_(std::move(to_do)) {}

  /// `has_engine`: this server has JetStream, so any other may have it. Without it, only servers
  /// that a round has found to have JetStream are asked.
  void on_tick(const roster&, bool has_engine, moment now);
  void on_totals(const std::string& id, std::string_view jsz, moment now);

  static constexpr auto pause = std::chrono::seconds(5);
  /// A stream may replace another without a change of the totals.
  static constexpr auto list_lifetime = std::chrono::minutes(1);
  /// Streams and consumers together. A list is one message of at most 2 MiB.
  static constexpr std::uint64_t assets_max = 1500;

 private:
  struct server {
    std::chrono::steady_clock::time_point due{};
    std::chrono::steady_clock::time_point listed_at{};
    std::optional<std::uint64_t> listed_streams{};
  };

  actions to_do_;
  std::map<std::string, server> servers_;  ///< by id; only those that the roster has
};

}  // namespace wirebird::control::tier
