#include "dataplane/sockets/rings/ring_poller.hh"

#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/rings/ring_channel.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::sockets {

namespace {

/// A ring costs a few nanoseconds in each iteration, and a wake-up a few microseconds. So a few
/// rings are polled for long after their last use, and many only briefly.
constexpr std::size_t few_rings = 16;
constexpr duration polling_time_of_few = std::chrono::milliseconds(100);
constexpr duration polling_time_of_many = std::chrono::microseconds(500);

}  // namespace

ring_poller::ring_poller() noexcept = default;
ring_poller::~ring_poller() = default;

void ring_poller::add(ring_channel& channel) noexcept {
  has_traffic_ = true;
  if (channel.is_linked()) return;
  polled_.push_back(channel);
  ++size_;
}

void ring_poller::remove(ring_channel& channel) noexcept {
  if (!channel.is_linked()) return;
  channel.unlink();
  --size_;
}

[[gnu::flatten]] void ring_poller::poll(instant now) noexcept {
  polled_.for_each([](ring_channel& each) { each.poll(); });
  if (now < next_removal_) return;
  next_removal_ = now + polling_time_of_many;
  remove_idle(now - (size_ <= few_rings + quiet_ ? polling_time_of_few : polling_time_of_many));
}

[[gnu::noinline]] void ring_poller::remove_idle(instant used_before) noexcept {
  intrusive_list<ring_channel, polled_tag> all;
  intrusive_list<ring_channel, polled_tag> used;
  all.splice_back(polled_);
  quiet_ = 0;
  while (!all.empty()) {
    ring_channel& each = all.pop_front();
    const bool is_quiet = each.used_at() < used_before;
    (is_quiet ? polled_ : used).push_back(each);
    if (is_quiet)
      ++quiet_;
    else
      each.map_input_ahead();
  }
  for (; quiet_ > quiet_max_; --quiet_) {
    ring_channel& oldest = polled_.pop_front();
    if (oldest.prepare_wait())
      --size_;
    else
      used.push_back(oldest);
  }
  has_traffic_ = !used.empty();
  polled_.splice_back(used);
}

bool ring_poller::prepare_to_sleep() noexcept {
  bool may_sleep = true;
  polled_.for_each([&](ring_channel& each) { may_sleep = may_sleep && each.prepare_wait(); });
  return may_sleep;
}

}  // namespace wirebird::sockets
