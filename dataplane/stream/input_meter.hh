#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/stream/work_budget.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::stream {

/// Measures what the input of one connection costs. That decides whether the connection is sparse
/// or backlogged, and how many bytes its handler gets in one turn.
class input_meter {
 public:
  /// Fewer bytes are neither timed nor divided, so a lone message costs no clock reading.
  static constexpr std::size_t quantum_min = 1024;

  [[nodiscard]] bool is_backlogged(instant now) const noexcept { return now < backlogged_until_; }
  /// returns: the bytes that the handler is expected to process in one slice.
  [[nodiscard]] std::size_t quantum(const work_budget&) const noexcept;

  /// Calls `offer`, which passes `bytes` new bytes to the handler and returns false if the handler
  /// has paused. The time of such a turn says nothing about the cost of a byte.
  template <typename Offer>
  void measure(work_budget& budget, std::size_t bytes, Offer&& offer) {
    const bool is_timed = bytes >= quantum_min && budget.has_clock();
    const instant began = is_timed ? budget.read_clock() : instant{};
    const bool is_complete = offer();
    if (is_timed)
      on_timed_turn(budget, bytes, budget.read_clock() - began, is_complete);
    else if (!is_backlogged(budget.now()))
      budget.on_sparse_input();
  }

 private:
  void on_timed_turn(work_budget&, std::size_t bytes, duration time, bool is_complete) noexcept;

  instant backlogged_until_ = instant::min();
  std::uint32_t ns_per_kib_ = 512;
};

}  // namespace wirebird::stream
