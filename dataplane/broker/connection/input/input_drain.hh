#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/types/close_reason.hh"

#include <cstdint>

namespace wirebird::broker {

class publisher;

/// Watches a connection while it processes its last input, and limits the time for that. The input
/// takes the ordinary path, so logins, permissions and rate limits apply. A publisher has a drain
/// after its peer has gone, before a planned close, and at a shutdown.
class input_drain final : public timer {
 public:
  struct request {
    close_reason reason;    ///< for the close of the connection
    duration limit;         ///< after this time the connection closes and loses its remaining input
    duration wait_limit{};  ///< after this time it stops waiting for slow subscribers
    bool stays_open = false;  ///< if it finishes in time
  };

  input_drain(publisher& owner, std::uint64_t pending_bytes, instant now) noexcept;
  ~input_drain() override;

  /// Of several requests, the earliest limits and the first reason for a close apply.
  void add(const request&, instant now) noexcept;
  [[nodiscard]] bool will_close() const noexcept { return will_close_; }
  [[nodiscard]] bool may_wait(instant now) const noexcept { return now < waits_until_; }

 private:
  void on_timer(instant now) override;
  [[nodiscard]] bool is_finished() const noexcept;

  publisher& owner_;
  instant requested_at_;
  instant expires_at_ = never;
  instant waits_until_ = never;
  std::uint64_t goal_;  ///< a value of publisher::published_bytes(), for a peer that keeps sending
  close_reason reason_{};
  bool will_close_ = false;
};

}  // namespace wirebird::broker
