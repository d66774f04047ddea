#include "dataplane/broker/connection/output/flush_queue.hh"

#include "dataplane/broker/connection/subscriber.hh"

#include <algorithm>

namespace wirebird::broker {

void flush_queue::add(subscriber& one) noexcept {
  note_output();
  if (one.is_queued() && one.place_ == place::interactive) return;
  if (tasks_.is_interactive() || tasks_.admits_output(one.unflushed_bytes()))
    return make_interactive(one);
  due_.join(one, {});
}

void flush_queue::gather(flush_task& task, std::size_t bytes, bool is_busy, instant now) noexcept {
  auto& one = static_cast<subscriber&>(task);
  const bool is_new = !one.is_queued() || one.place_ == place::wide;
  // Output that waits by our choice must not make its subscriber look slow.
  const std::uint64_t bytes_max =
      std::min<std::uint64_t>(stream::policy::unflushed_bytes_max,
                              rules_.max_pending / stream::policy::unflushed_fraction_of_pending);
  const bool is_full = one.unflushed_bytes() >= bytes_max;
  if (is_full) tasks_.preempt();
  if (!is_new && one.place_ == place::interactive) return;
  if (is_full || one.has_policy()) return make_interactive(one);
  if (is_new ? !one.is_queued() && one.output_rate_.is_busy(now) : one.place_ == place::narrow) {
    narrow_.join(one, now);
    narrow_.gathered += static_cast<std::uint32_t>(bytes);
    narrow_.on_grown(one, now);
  } else if ((!is_busy && tasks_.is_interactive()) ||
             (is_new && tasks_.admits_output(one.unflushed_bytes()))) {
    make_interactive(one);
  } else {
    due_.join(one, now);
  }
}

void flush_queue::add_wide(subscriber& one, instant now) noexcept {
  note_output();
  if (!one.is_queued()) wide_.join(one, now);
  if (one.place_ == place::wide) wide_.on_grown(one, now);
  if (one.place_ == place::narrow) narrow_.on_grown(one, now);
}

void flush_queue::flush_wide(instant now) {
  while (has_wide()) static_cast<subscriber&>(wide_.members.pop_front()).flush(now);
}

void flush_queue::add_interest(subscriber& one) noexcept {
  note_output();
  if (one.is_queued() && one.place_ != place::narrow) return;
  if (tasks_.admits_output(0)) return make_interactive(one);
  if (!one.is_queued()) wide_.join(one, {});
}

bool flush_queue::is_behind() noexcept {
  return !wide_.members.empty() &&
         static_cast<subscriber&>(wide_.members.front()).unflushed_bytes() >=
             stream::policy::wide_unflushed_bytes_max;
}

inline void flush_queue::line::join(subscriber& one, instant now) noexcept {
  if (one.is_queued() && one.place_ == name) return;
  one.dequeue();
  one.place_ = name;
  one.since_ = now;
  one.mark_ = gathered;
  members.push_back(one);
  owner.tasks_.wake(*this, stream::work_class::flush);
}

inline void flush_queue::line::on_grown(subscriber& one, instant now) noexcept {
  grown_in = owner.tasks_.iteration();
  grown_at = now;
  // A full connection overtakes only those that are not due, so it starves none.
  if (one.unflushed_bytes() < limit.bytes || is_front_due(now)) return;
  stream::task_list others;
  one.dequeue();
  others.splice_back(members);
  members.push_back(one);
  members.splice_back(others);
}

inline bool flush_queue::line::is_front_due(instant now) noexcept {
  namespace policy = stream::policy;
  const auto& first = static_cast<subscriber&>(members.front());
  const std::size_t bytes = first.unflushed_bytes();
  if (bytes >= limit.bytes || now - first.since_ >= limit.age) return true;
  if (bytes >= policy::large_output_bytes && gathered - first.mark_ >= policy::gathered_total_max)
    return true;
  if (first.unflushed_messages() <= 1 && !first.output_rate_.is_busy(now)) return true;
  if (owner.tasks_.has(stream::work_class::input))
    return now - grown_at >= policy::narrow_gathering.age;
  // Only small output waits for input that has not arrived yet.
  return grown_in != owner.tasks_.iteration() || bytes >= policy::wide_gathering.bytes;
}

/// The state of the first member has been requested by the previous call, and names its transport.
inline void flush_queue::line::prefetch_next() noexcept {
  if (members.empty()) return;
  auto& first = static_cast<subscriber&>(members.pop_front());
  if (!members.empty()) static_cast<subscriber&>(members.front()).subscriber::prefetch_state();
  if (first.is_open()) first.transport()->prefetch_output();
  stream::task_list all;
  all.push_back(first);
  all.splice_back(members);
  members.splice_back(all);
}

void flush_queue::line::step(instant now) {
  constexpr std::size_t prefetched_output_bytes_max = 2048;  // beyond it, the bytes cost more
  stream::scheduler& tasks = owner.tasks_;
  for (bool is_first = true; !members.empty(); is_first = false) {
    if (!is_front_due(now)) return tasks.defer(*this, stream::work_class::flush);
    if (!is_first && !tasks.has_time()) return tasks.wake(*this, stream::work_class::flush);
    auto& next = static_cast<subscriber&>(members.pop_front());
    const auto bytes = next.unflushed_bytes();
    if (bytes < prefetched_output_bytes_max && name == place::wide) prefetch_next();
    if (bytes >= stream::policy::large_output_bytes) tasks.mark_urgent();
    next.flush(now);
  }
}

}  // namespace wirebird::broker
