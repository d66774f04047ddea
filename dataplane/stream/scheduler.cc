#include "dataplane/stream/scheduler.hh"

#include "dataplane/base/check.hh"

namespace wirebird::stream {

void scheduler::wake_deferred() noexcept {
  while (!deferred_.empty()) {
    task& next = deferred_.pop_front();
    wake(next, next.deferred_as_);
  }
}

void scheduler::after_lanes() noexcept {
  if (deadline_ != never && has_quiet_clients())
    lane_time_ = read_clock() - (deadline_ - policy::long_slice);
}

void scheduler::continue_interactive(instant entered) {
  task_list& queue = queues_[index_of(work_class::interactive)];
  // Only a new reading ends the loop, so that cheap steps also run after the deadline.
  for (unsigned steps = 1; time_ == entered || time_ < deadline_;) {
    queue.pop_front().step(now_);
    if (queue.empty()) return;
    if (++steps % policy::untimed_steps == 0) read_clock();
  }
  // The rest competes with the other classes. `entered` may be a reading of an earlier iteration.
  duration& used = used_[index_of(work_class::interactive)];
  const duration time = time_ - std::max(entered, deadline_ - policy::long_slice);
  used = std::min(used + time, 2 * policy::long_slice);
  may_have_turns_ = true;
}

bool scheduler::has_turn() noexcept {
  may_have_turns_ =
      !std::ranges::all_of(queues_, [](const task_list& each) { return each.empty(); });
  return may_have_turns_ && (!is_sliced_ || time_ < deadline_);
}

void scheduler::take_turn() {
  std::size_t next = classes;
  for (std::size_t i = 0; i < classes; ++i)
    if (!queues_[i].empty() && (next == classes || used_[i] < used_[next])) next = i;
  if (next == classes) return;
  // A class saves up no time while it is idle.
  if (const duration least = used_[next]; least > duration::zero())
    for (duration& each : used_) each -= std::min(each, least);

  const instant began = read_clock();
  if (!std::exchange(is_sliced_, true)) {
    const duration interactive = began - (deadline_ - policy::long_slice);
    const bool carries_messages = next < index_of(work_class::transition);
    const duration share =
        carries_messages ? std::clamp(interactive, slice(), policy::long_slice) : slice();
    deadline_ = began + std::min(share, 3 * policy::long_slice - interactive);
  }
  if (next == index_of(work_class::input) && lane_time_ > duration::zero())
    deadline_ = std::min(deadline_, began + slice() - lane_time_);
  has_run_ = true;
  running_ = static_cast<work_class>(next);
  do {
    const instant before = time_;
    is_urgent_ = is_short_of_memory_ = is_preempted_ = false;
    queues_[next].pop_front().step(now_);
    // A longer step was preempted by the kernel, which is not the fault of its class.
    const duration time = std::min(read_clock() - before, 2 * policy::long_slice);
    used_[next] += is_urgent_ ? time / policy::urgent_shares : time;
  } while (!queues_[next].empty() && !is_preempted_ &&
           time_ < (is_short_of_memory_ ? began + policy::long_slice : deadline_));
  running_ = work_class::interactive;
}

std::size_t input_meter::quantum(const scheduler& tasks) const noexcept {
  const auto step_ns = static_cast<std::uint32_t>(tasks.slice().count() * 4 / 3);
  return std::max(2 * policy::small_batch_bytes, std::size_t{step_ns / ns_per_kib_} * 1024);
}

void input_meter::learn_cost(std::size_t bytes, duration time) noexcept {
  WIREBIRD_ASSERT(bytes > 0);
  constexpr std::int64_t ns_per_kib_min = 64;
  constexpr std::int64_t ns_per_kib_max = 64'000;
  // One slow step at most quadruples the estimate, because the worker may have been preempted.
  const std::int64_t before = ns_per_kib_;
  const std::int64_t seen = time.count() * 1024 / static_cast<std::int64_t>(bytes);
  // A fast step cannot be such an accident, so the estimate falls to twice its cost at once.
  const std::int64_t mean = std::min({(before + seen) / 2, 4 * before, 2 * seen});
  ns_per_kib_ = static_cast<std::uint32_t>(std::clamp(mean, ns_per_kib_min, ns_per_kib_max));
}

}  // namespace wirebird::stream
