#include "dataplane/broker/connection/input/rate_limiter.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::broker {

namespace {

/// PUB or HPUB. A lone `P` counts, or a client could pass its limit by splitting each verb.
bool may_be_publish(std::string_view input) noexcept {
  const auto is = [input](std::size_t index, char letter) {
    return (input[index] | 0x20) == letter;
  };
  return !input.empty() && (is(0, 'h') || (is(0, 'p') && (input.size() == 1 || is(1, 'u'))));
}

/// returns: 0 if there is no limit.
std::uint64_t lowest_rate(std::span<const std::shared_ptr<rate_allowance>> buckets) noexcept {
  std::uint64_t lowest = 0;
  for (const auto& each : buckets)
    if (each != nullptr && (lowest == 0 || each->per_second() < lowest))
      lowest = each->per_second();
  return lowest;
}

std::uint64_t part_for_one_batch(std::uint64_t rate) noexcept {
  return rate == 0 ? UINT64_MAX : rate / static_cast<std::uint64_t>(1s / throttle_time_min);
}

}  // namespace

rate_limiter::rate_limiter(publisher& owner, const session_traffic& traffic) noexcept
    : owner_(owner),
      traffic_(traffic),
      charged_messages_(traffic.in_msgs),
      charged_bytes_(traffic.in_bytes) {}

void rate_limiter::set_limits(const auth::rate_limit& of_user, const auth::rate_limit& of_account,
                              instant now) {
  const auto local = [this](const std::shared_ptr<auth::rate_bucket>& bucket) {
    return rate_allowance::of(bucket, owner_.flow().allowances);
  };
  bucket_pair messages{local(of_user.messages), local(of_account.messages)};
  bucket_pair bytes{local(of_user.bytes), local(of_account.bytes)};
  if (messages == messages_ && bytes == bytes_) return;
  messages_ = std::move(messages);
  bytes_ = std::move(bytes);
  batch_messages_max_ = part_for_one_batch(lowest_rate(messages_));
  batch_bytes_max_ = part_for_one_batch(lowest_rate(bytes_));
  if (!is_armed()) return;
  disarm();
  on_timer(now);
}

void rate_limiter::charge(instant now) noexcept {
  const std::uint64_t count = traffic_.in_msgs - std::exchange(charged_messages_, traffic_.in_msgs);
  if (count == 0) return;
  const std::uint64_t size = traffic_.in_bytes - std::exchange(charged_bytes_, traffic_.in_bytes);
  has_turn_ = false;
  for (const auto& each : messages_)
    if (each != nullptr) each->take(count, now);
  for (const auto& each : bytes_)
    if (each != nullptr) each->take(size, now);
}

bool rate_limiter::admits(std::string_view input, instant now) {
  charge(now);
  return !may_be_publish(input) || admits_message(now);
}

bool rate_limiter::admits_message(instant now) {
  charge(now);
  if (has_turn_) return true;
  instant due = now;
  for (const bucket_pair* const pair : {&messages_, &bytes_})
    for (const auto& each : *pair)
      if (each != nullptr) due = std::max(due, each->used_until(now));
  if (due == now) return true;
  throttled_since_ = now;
  owner_.flow().timers.arm(*this, std::max(due, now + throttle_time_min));
  owner_.pause_for_rate();
  return false;
}

void rate_limiter::on_timer(instant now) {
  throttled_for_ += now - throttled_since_;
  has_turn_ = true;
  owner_.on_rate_available(now);
}

std::uint32_t rate_limiter::count_allowed(const protocol::batch_item& item) const noexcept {
  const std::uint64_t messages = traffic_.in_msgs - charged_messages_;
  const std::uint64_t bytes = traffic_.in_bytes - charged_bytes_;
  const std::uint32_t least = messages == 0 ? 1 : 0;
  std::uint32_t count = item.count;
  while (count > least && (messages + count > batch_messages_max_ ||
                           bytes + std::uint64_t{count} * item.total_size > batch_bytes_max_))
    count /= 2;
  return count;
}

void rate_limiter::describe(flow_summary& into) const noexcept {
  into.messages_per_second = lowest_rate(messages_);
  into.bytes_per_second = lowest_rate(bytes_);
  into.throttled_for = throttled_for_;
  into.is_throttled = is_armed();
}

}  // namespace wirebird::broker
