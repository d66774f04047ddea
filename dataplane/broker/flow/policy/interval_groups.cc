#include "dataplane/broker/flow/policy/interval_groups.hh"

#include "dataplane/broker/flow/policy/interval_client.hh"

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
  WIREBIRD_ASSERT(tables_.empty());
  all_.forget(rule_);
}

std::uint64_t interval_group::pending_max() const noexcept {
  return max_pending_ != 0 ? max_pending_ : flow().rules.max_pending;
}

duration interval_group::turn_time() const noexcept {
  return std::clamp(all_.clients * turn_time_per_client, interval_ / interval_turns, interval_);
}

bool interval_group::rests_long(const value_row& row, instant now) const noexcept {
  return row.due + turn_time() > now + std::min(interval_, first_value_wait_max);
}

void interval_group::join(value_reader& reader, const table_key& key) {
  tables_.try_emplace(key, *this, key).first->second.add(reader);
}

void interval_group::leave(value_reader& reader, instant now) {
  value_table& table = *reader.table;
  table.remove(reader, now);
  if (table.empty()) tables_.erase(tables_.find(table.key()));
}

void interval_group::rest(value_row& row, instant now) noexcept {
  row.unlink();
  row.due = now + interval_;
  resting_.push_back(row);
  if (!is_armed()) flow().timers.arm(*this, row.due);
}

void interval_group::on_timer(instant now) {
  for (std::size_t visits = 0; !resting_.empty() && resting_.front().due <= now; ++visits) {
    if (visits >= turn_visits_max) return flow().timers.arm(*this, now);
    value_row& row = resting_.pop_front();
    visits += row.table->on_rest_over(row, now);
  }
  if (!resting_.empty())
    flow().timers.arm(*this, std::max(resting_.front().due, now + turn_time()));
}

interval_groups::interval_groups(flow_control& of_worker, subscriptions& its_interest) noexcept
    : flow(of_worker), interest(its_interest) {}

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
  flow.tasks.wake(*this, stream::work_class::flush);
}

void interval_groups::step(instant now) {
  if (ready_.empty()) return;
  interval_client& client = ready_.pop_front();
  if (!ready_.empty()) flow.tasks.wake(*this, stream::work_class::flush);
  if (!client.serve(now)) return;
  subscriber& served = client.owner();
  served.dequeue();
  served.flush(now);
}

}  // namespace wirebird::broker
