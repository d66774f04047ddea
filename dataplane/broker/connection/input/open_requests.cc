#include "dataplane/broker/connection/input/open_requests.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::broker {
namespace {

/// A request that has been open for so long while the service was not paused has been ignored.
constexpr duration ignored_request_age = 60s;

/// Libraries end the reply subject with a counter or a random token for each request. A short word
/// there is rather the name of a caller.
std::string_view inbox_of(std::string_view reply) noexcept {
  constexpr std::size_t random_bytes_min = 8;
  const std::size_t last = reply.rfind('.') + 1;
  const std::string_view token = reply.substr(last);
  const bool is_word = token.size() < random_bytes_min &&
                       token.find_first_of("0123456789") == std::string_view::npos;
  return is_word && reply.find('.') + 1 == last ? reply : reply.substr(0, last);
}

}  // namespace

std::uint64_t open_requests::member_by_inbox(std::string_view reply) noexcept {
  return tag_of(inbox_of(reply));
}

std::uint32_t open_requests::add_sample(std::string_view reply) noexcept {
  const std::uint32_t tag = tag_of(reply);
  for (std::uint8_t* const each : counters_of(tag))
    if (*each != UINT8_MAX) ++*each;
  return tag;
}

void open_requests::remove_sample(std::uint32_t tag) noexcept {
  for (std::uint8_t* const each : counters_of(tag)) {
    WIREBIRD_ASSERT(*each > 0);
    if (*each != UINT8_MAX) --*each;
  }
}

[[gnu::noinline]] void open_requests::on_possible_sample(std::string_view subject,
                                                         std::uint32_t tag,
                                                         std::uint32_t count) noexcept {
  if (*counters_of(tag)[1] != 0)
    service_.flow().responses->on_published(service_.id(), subject, service_.flow().tasks.now());
  note_message(subject.front(), tag, count);
}

[[gnu::noinline]] void open_requests::on_answer() noexcept {
  latest_.is_answer = true;
  for (std::size_t i = 0; i < tags_.size(); ++i) {
    if (tags_[i] != latest_.tag) continue;
    latest_.to = requests_[i].from;
    if (std::exchange(requests_[i].is_open, false) && i >= recent_count)
      flags_ = find_waiting_callers() & flags_;
  }
}

void open_requests::on_wait(instant now) noexcept {
  waited_at_ = now;
  if (is_armed()) return;
  sampled_at_ = now;
  service_.flow().timers.arm(*this, now + stall_sample_interval);
}

void open_requests::on_timer(instant now) {
  const duration elapsed = now - std::exchange(sampled_at_, now);
  const laggard* const awaited = service_.awaited();
  const bool has_stall_ended =
      awaited == nullptr && flags_ == 0 && now - waited_at_ > stall_gap_max;
  for (request& each : std::span(requests_).subspan(recent_count)) {
    if (awaited != nullptr) each.waited += elapsed;
    if (has_stall_ended || now - each.at - each.waited > ignored_request_age) each = {};
  }
  if (has_stall_ended) return;
  service_.flow().timers.arm(*this, now + stall_sample_interval);
  if (awaited != nullptr) {
    awaited_ = with_level(awaited->subscriber, 0);
    waited_at_ = now;
    time_recent_requests(now);
  }
  // The service's next message shows the flags to the subscriber, whose settings decide.
  const std::uint8_t before = std::exchange(flags_, find_waiting_callers());
  if ((flags_ & ~before) != 0) service_.stop_waiting(now);
}

void open_requests::time_recent_requests(instant now) noexcept {
  const auto timed = std::span(requests_).subspan(recent_count);
  for (std::size_t i = 0; i < recent_count; ++i) {
    const request& recent = requests_[i];
    const auto has_same_caller = [&](const request& one) {
      return one.is_open && one.from == recent.from;
    };
    if (!recent.is_open || now - recent.at > ignored_request_age ||
        std::ranges::any_of(timed, has_same_caller))
      continue;
    const auto unused = std::ranges::find(timed, false, &request::is_open);
    if (unused == timed.end()) return;
    *unused = recent;
    tags_[recent_count + static_cast<std::size_t>(unused - timed.begin())] = tags_[i];
  }
}

std::uint8_t open_requests::find_waiting_callers() const noexcept {
  const auto is_overdue = [](const request& one) {
    return one.is_open && one.waited >= request_wait_max;
  };
  std::uint64_t found = 0;
  const auto look_beside = [&](const caller& slow) {
    for (const request& other : requests_) {
      if (!is_overdue(other) || other.from == slow) continue;
      found |= protocol::flow_callers_wait;
      if (other.from.connection != slow.connection) found |= protocol::flow_callers_wait_elsewhere;
    }
  };
  if (latest_.is_answer && latest_.is_repeated) look_beside(latest_.to);
  for (const request& each : requests_)
    if (each.from.connection == awaited_ || (is_overdue(each) && each.initial == latest_.initial))
      look_beside(each.from);
  return static_cast<std::uint8_t>(found);
}

}  // namespace wirebird::broker
