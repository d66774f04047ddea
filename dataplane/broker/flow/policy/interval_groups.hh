#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/broker/flow/flow_control.hh"
#include "dataplane/broker/flow/policy/value_table.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

namespace wirebird::broker {

class interval_groups;
struct ready_tag;

/// The parts of a rule on which a table depends: `interval`, `max_pending` and `subjects`.
using interval_rule = std::tuple<duration, std::uint64_t, std::vector<std::string>>;

[[nodiscard]] inline interval_rule interval_rule_of(const auth::slow_consumer_rule& rule) {
  return {rule.interval, rule.max_pending, rule.subjects};
}

/// The tables of all clients of a worker with one interval_rule, and the timer that ends the rests
/// of their rows. These clients own it together.
class interval_group final : private timer {
 public:
  /// lifetime: `all` outlives this.
  interval_group(interval_groups& all, const auth::slow_consumer_rule&);
  ~interval_group() override;

  [[nodiscard]] interval_groups& all() const noexcept { return all_; }
  [[nodiscard]] flow_control& flow() const noexcept;
  [[nodiscard]] subscriptions& interest() const noexcept;
  [[nodiscard]] std::uint64_t pending_max() const noexcept;
  /// Whether the row rests for too long for the first value of a new reader to wait.
  [[nodiscard]] bool rests_long(const value_row&, instant now) const noexcept;

  /// Adds the reader to the table with this key, which may be new.
  void join(value_reader&, const table_key&);
  /// The table ends with its last reader.
  void leave(value_reader&, instant now);
  void rest(value_row&, instant now) noexcept;

 private:
  void on_timer(instant now) override;
  /// returns: the least time between two calls of on_timer().
  [[nodiscard]] duration turn_time() const noexcept;

  interval_groups& all_;
  interval_rule rule_;
  duration interval_;
  std::uint64_t max_pending_;
  intrusive_list<value_row, resting_tag> resting_;  ///< by `due`
  std::map<table_key, value_table> tables_;
};

/// All interval_group objects of a worker, and the task that writes their values. It serves one
/// client after another, each from all its tables with one flush, and shares the worker's time with
/// the input. So readers never hold up a feed, and each write grows when there are many of them.
class interval_groups final : private stream::task {
 public:
  /// lifetime: both outlive the last group.
  interval_groups(flow_control&, subscriptions&) noexcept;
  ~interval_groups() override;

  [[nodiscard]] std::shared_ptr<interval_group> group_for(const auth::slow_consumer_rule&);
  void forget(const interval_rule& ended) { by_rule_.erase(ended); }
  /// The client has values to write, and may have room for them.
  void wake(interval_client&) noexcept;

  flow_control& flow;
  subscriptions& interest;
  std::int64_t clients = 0;  ///< the instances of interval_client, which count themselves

 private:
  void step(instant now) override;

  std::map<interval_rule, std::weak_ptr<interval_group>> by_rule_;
  intrusive_list<interval_client, ready_tag> ready_;
};

inline flow_control& interval_group::flow() const noexcept {
  return all_.flow;
}

inline subscriptions& interval_group::interest() const noexcept {
  return all_.interest;
}

}  // namespace wirebird::broker
