#include "dataplane/stream/input_meter.hh"

#include <algorithm>
#include <chrono>
#include <limits>

namespace wirebird::stream {

namespace {

/// A turn of this size makes a connection backlogged, as does a whole quantum...
constexpr std::size_t bulk_turn_bytes = 16 * 1024;
/// ...for this much longer. A quiet client is soon sparse again after one burst, while the sum
/// bridges the gaps between the bursts of a busy publisher.
constexpr duration backlogged_time_step = std::chrono::milliseconds(5);
constexpr duration backlogged_time_max = std::chrono::milliseconds(100);
/// Smaller turns would mostly consist of their fixed cost.
constexpr std::size_t turn_bytes_min = 4 * input_meter::quantum_min;
/// The range of the estimated cost.
constexpr std::int64_t ns_per_kib_min = 64;
constexpr std::int64_t ns_per_kib_max = 64'000;

}  // namespace

std::size_t input_meter::quantum(const work_budget& budget) const noexcept {
  if (!budget.has_clock()) return std::numeric_limits<std::uint32_t>::max();
  const auto slice_ns = static_cast<std::uint32_t>(budget.slice().count());
  return std::max(turn_bytes_min, std::size_t{slice_ns / ns_per_kib_} * 1024);
}

void input_meter::on_timed_turn(work_budget& budget, std::size_t bytes, duration time,
                                bool is_complete) noexcept {
  if (bytes >= std::min(bulk_turn_bytes, quantum(budget)))
    backlogged_until_ = std::min(std::max(backlogged_until_, budget.now()) + backlogged_time_step,
                                 budget.now() + backlogged_time_max);
  if (is_backlogged(budget.now()))
    budget.on_bulk_input();
  else
    budget.on_sparse_input();
  if (!is_complete) return;
  // One slow turn at most doubles the estimate, because the worker may have been preempted.
  const std::int64_t before = ns_per_kib_;
  const std::int64_t seen = time.count() * 1024 / static_cast<std::int64_t>(bytes);
  const std::int64_t mean = std::min((before + seen) / 2, 2 * before);
  ns_per_kib_ = static_cast<std::uint32_t>(std::clamp(mean, ns_per_kib_min, ns_per_kib_max));
}

}  // namespace wirebird::stream
