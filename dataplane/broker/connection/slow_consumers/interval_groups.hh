#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/broker/connection/output/output_context.hh"
#include "dataplane/broker/connection/slow_consumers/value_row.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

namespace wirebird::broker {

class interval_client;
class interval_groups;
struct ready_tag;

/// The parts of a rule on which a table depends: `interval`, `max_pending` and `subjects`.
using interval_rule = std::tuple<duration, std::uint64_t, std::vector<std::string>>;

[[nodiscard]] inline interval_rule interval_rule_of(const auth::slow_consumer_rule& rule) {
  return {rule.interval, rule.max_pending, rule.subjects};
}

/// The limits of the tables of all clients of a worker with one interval_rule, and the timer that
/// ends the intervals of their rows. These clients own the group together.
class interval_group final : private timer {
 public:
  /// lifetime: `all` outlives this.
  interval_group(interval_groups& all, const auth::slow_consumer_rule&);
  ~interval_group() override;

  [[nodiscard]] interval_groups& all() const noexcept { return all_; }
  [[nodiscard]] output_context& flow() const noexcept;
  [[nodiscard]] subscriptions& interest() const noexcept;
  /// The limit of table_bytes::rows.
  [[nodiscard]] std::uint64_t pending_max() const noexcept;
  /// The limit of table_bytes::released.
  [[nodiscard]] std::uint64_t released_bytes_max() const noexcept;
  /// Whether the row's interval lasts for too long for the first value of a new reader to wait.
  [[nodiscard]] bool would_delay_first_value(const value_row&, instant now) const noexcept;
  /// The row has released a value.
  void begin_interval(value_row&, instant now) noexcept;

 private:
  void on_timer(instant now) override;
  /// returns: the least time between two calls of on_timer().
  [[nodiscard]] duration turn_time() const noexcept;

  interval_groups& all_;
  interval_rule rule_;
  duration interval_;
  std::uint64_t max_pending_;
  intrusive_list<value_row, interval_tag> rows_in_interval_;  ///< by `interval_end`
};

/// All interval_group objects of a worker, and the task that writes their values. It serves one
/// client after another, each from all its tables with one flush, and shares the worker's time with
/// the input. So readers never hold up a feed, and each write grows when there are many of them.
class interval_groups final : private stream::task {
 public:
  /// lifetime: both outlive the last group.
  interval_groups(output_context&, subscriptions&) noexcept;
  ~interval_groups() override;

  [[nodiscard]] std::shared_ptr<interval_group> group_for(const auth::slow_consumer_rule&);
  void forget(const interval_rule& ended) { by_rule_.erase(ended); }
  /// The client has values to write, and its output may have space for them.
  void wake(interval_client&) noexcept;

  [[nodiscard]] output_context& flow() const noexcept { return flow_; }
  [[nodiscard]] subscriptions& interest() const noexcept { return interest_; }
  /// The instances of interval_client on this worker.
  [[nodiscard]] std::int64_t client_count() const noexcept { return client_count_; }
  void on_client_added() noexcept { ++client_count_; }
  void on_client_removed() noexcept { --client_count_; }

 private:
  void step(instant now) override;

  output_context& flow_;
  subscriptions& interest_;
  std::int64_t client_count_ = 0;
  std::map<interval_rule, std::weak_ptr<interval_group>> by_rule_;
  intrusive_list<interval_client, ready_tag> ready_;
};

inline output_context& interval_group::flow() const noexcept {
  return all_.flow();
}

inline subscriptions& interval_group::interest() const noexcept {
  return all_.interest();
}

}  // namespace wirebird::broker
