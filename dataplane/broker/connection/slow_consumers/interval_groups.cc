#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::broker {
namespace {

/// Values that become due within this part of the interval leave together, in one write.
constexpr int interval_turns = 8;
/// A turn costs a write to each client. With many clients it is longer, up to the interval, so that
/// these writes take only about a tenth of the worker's time.
constexpr duration turn_time_per_client = std::chrono::microseconds(100);
/// Rows and readers that one call of the timer visits.
constexpr std::size_t turn_visits_max = 4096;
/// The first value of a new reader waits for this long at most, or for one interval.
constexpr duration first_value_wait_max = std::chrono::milliseconds(250);

}  // namespace

interval_group::interval_group(interval_groups& all, const auth::slow_consumer_rule& rule)
    : all_(all),
      rule_(interval_rule_of(rule)),
      interval_(rule.interval),
      max_pending_(rule.max_pending) {}

interval_group::~interval_group() {
  WIREBIRD_ASSERT(rows_in_interval_.empty());
  all_.forget(rule_);
}

std::uint64_t interval_group::pending_max() const noexcept {
  return max_pending_ != 0 ? max_pending_ : flow().rules.max_pending;
}

std::uint64_t interval_group::released_bytes_max() const noexcept {
  return pending_max() + flow().limits.max_payload + policy_window_bytes;
}

duration interval_group::turn_time() const noexcept {
  return std::clamp(all_.client_count() * turn_time_per_client, interval_ / interval_turns,
                    interval_);
}

bool interval_group::would_delay_first_value(const value_row& row, instant now) const noexcept {
  return row.interval_end + turn_time() > now + std::min(interval_, first_value_wait_max);
}

void interval_group::begin_interval(value_row& row, instant now) noexcept {
  row.unlink();
  row.interval_end = now + interval_;
  rows_in_interval_.push_back(row);
  if (!is_armed()) flow().timers.arm(*this, row.interval_end);
}

void interval_group::on_timer(instant now) {
  for (std::size_t visits = 0;
       !rows_in_interval_.empty() && rows_in_interval_.front().interval_end <= now; ++visits) {
    if (visits >= turn_visits_max) return flow().timers.arm(*this, now);
    value_row& row = rows_in_interval_.pop_front();
    visits += row.readers->on_interval_end(row, now);
  }
  if (!rows_in_interval_.empty())
    flow().timers.arm(*this, std::max(rows_in_interval_.front().interval_end, now + turn_time()));
}

interval_groups::interval_groups(output_context& flow, subscriptions& interest) noexcept
    : flow_(flow), interest_(interest) {}

interval_groups::~interval_groups() = default;

std::shared_ptr<interval_group> interval_groups::group_for(const auth::slow_consumer_rule& rule) {
  std::weak_ptr<interval_group>& known = by_rule_[interval_rule_of(rule)];
  std::shared_ptr<interval_group> group = known.lock();
  if (group == nullptr) known = group = std::make_shared<interval_group>(*this, rule);
  return group;
}

void interval_groups::wake(interval_client& client) noexcept {
  if (client.is_linked()) return;
  ready_.push_back(client);
  flow_.tasks.wake(*this, stream::work_class::flush);
}

void interval_groups::step(instant now) {
  if (ready_.empty()) return;
  interval_client& client = ready_.pop_front();
  if (!ready_.empty()) flow_.tasks.wake(*this, stream::work_class::flush);
  if (!client.serve(now)) return;
  subscriber& served = client.owner();
  served.dequeue();
  served.flush(now);
}

}  // namespace wirebird::broker
