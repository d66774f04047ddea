#pragma once

#include "dataplane/base/time.hh"
#include "protocol/plane/response_layout.hh"

#include <chrono>
#include <cstdint>

namespace wirebird::broker {

/// What the samples of its requests have shown about one subscription. A `weight` is the number of
/// requests that a sample stands for. The recent counts cover the current generation and the one
/// before it. Takes 1.8 KiB. One worker.
class response_history {
 public:
  /// Most client libraries give up on a request after 5 s or less.
  static constexpr duration patience_min = std::chrono::seconds(5);
  /// The histogram ends a little later.
  static constexpr duration patience_max = std::chrono::seconds(60);
  static constexpr duration generation = std::chrono::seconds(15);

  explicit response_history(instant now) noexcept
      : earlier_began_(now), current_began_(now), last_request_(now) {}

  void add_requests(std::uint64_t count, instant now) noexcept;
  /// A sample begins to wait for its answer.
  void on_sample(instant now) noexcept {
    if (waits_since_ == never) waits_since_ = now;
  }
  /// `has_later_sample`: the sample of a later request still waits.
  void on_answer(duration took, std::uint64_t weight, bool has_later_sample, instant now) noexcept;
  void on_unanswered(std::uint64_t weight) noexcept;

  /// returns: the age at which a request counts as unanswered. A slow service is given more time.
  [[nodiscard]] duration patience() const noexcept;
  [[nodiscard]] bool has_answered() const noexcept { return has_answered_; }
  /// Whether it has left requests unanswered and has never answered one, as a tap does.
  [[nodiscard]] bool only_listens() const noexcept { return !has_answered_ && unanswered_ > 0; }
  [[nodiscard]] instant last_request() const noexcept { return last_request_; }

  /// Call it about once a second. returns: whether the statistics may have changed.
  [[nodiscard]] bool end_window(instant now) noexcept;
  /// Sets the statistics of the row, and nothing about the client.
  void describe(protocol::plane::response_row&, instant now) const noexcept;

 private:
  protocol::plane::response_counts current_{};
  protocol::plane::response_counts earlier_{};
  instant earlier_began_;
  instant current_began_;
  instant last_request_;
  instant waits_since_ = never;
  duration slowest_{};  ///< each answer lowers it a little
  std::uint64_t requests_ = 0;
  std::uint64_t unanswered_ = 0;
  std::uint64_t unanswered_in_a_row_ = 0;
  bool has_answered_ = false;
};

}  // namespace wirebird::broker
