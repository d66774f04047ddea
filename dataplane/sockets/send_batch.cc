#include "dataplane/sockets/send_batch.hh"

#include "dataplane/base/check.hh"
#include "dataplane/sockets/connection.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::sockets {

bool send_batch::admit(connection& member) noexcept {
  WIREBIRD_ASSERT(size_ <= batched_sends_max);
  if (size_ == batched_sends_max) submit_members();
  if (!ring_.is_enabled()) return false;
  if (std::exchange(last_iteration_, tasks_.iteration()) != tasks_.iteration()) return false;
  members_[size_++] = &member;
  tasks_.charge(send_time_);
  return true;
}

[[gnu::noinline]] void send_batch::submit_members() noexcept {
  const std::size_t count = std::exchange(size_, 0);
  const instant began = tasks_.exact_time();
  for (std::size_t i = 0; i < count; ++i) members_[i]->describe_batched_send(requests_[i]);
  const std::size_t shared = ring_.send(std::span(requests_).first(count));
  bool has_shared_bytes = false;
  for (std::size_t i = 0; i < count; ++i) {
    const ssize_t result = requests_[i].result;
    if (result > 0) (i < shared ? counts_.batched_sends : counts_.sends).add();
    has_shared_bytes = has_shared_bytes || (result > 0 && i < shared);
    members_[i]->on_batched_send(result, tasks_.now());
  }
  if (has_shared_bytes) counts_.sends.add();

  // The clock has now counted the time that was charged in advance.
  const auto members = static_cast<duration::rep>(count);
  tasks_.charge(-members * send_time_);
  // One batch changes the estimate by little, because the worker may have been preempted.
  constexpr duration send_time_min = std::chrono::nanoseconds(250);
  const duration seen = (tasks_.exact_time() - began) / members;
  send_time_ = (3 * send_time_ + std::clamp(seen, send_time_min, 2 * send_time_)) / 4;
}

}  // namespace wirebird::sockets
