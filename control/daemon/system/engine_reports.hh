#pragma once

#include "protocol/plane/settings.hh"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::control {

/// The last STATSZ event of the clustered storage engine, which becomes a part of the node's own
/// events. On the loop.
class engine_reports {
 public:
  using clock = std::chrono::steady_clock;
  enum class event_kind : std::uint8_t { malformed, first_statistics, statistics, end };
  enum class engine_state : std::uint8_t {
    starting,    ///< the first engine of this server is not ready yet
    unreported,  ///< the engine is ready, and its next event will describe it
    reported,
    down,
  };

  /// Takes a STATSZ or SHUTDOWN event. `restarts`: the engine's restarts so far.
  event_kind on_event(std::string_view json, std::uint64_t restarts, clock::time_point now);

  [[nodiscard]] engine_state state(const protocol::plane::engine_settings&,
                                   clock::time_point now) const noexcept;
  [[nodiscard]] bool has_reported() const noexcept { return !engine_id_.empty(); }
  /// The objects `server` and `statsz` of the event, as JSON.
  [[nodiscard]] const std::string& server() const noexcept { return server_; }
  [[nodiscard]] const std::string& statistics() const noexcept { return statistics_; }

  /// After this time without an event, nats-server also takes another server for offline.
  static constexpr auto silence_max = std::chrono::seconds(150);

 private:
  std::string engine_id_;
  std::string server_;
  std::string statistics_;  ///< empty after the engine has announced its end
  std::uint64_t restarts_ = 0;
  clock::time_point reported_at_{};
};

}  // namespace wirebird::control
