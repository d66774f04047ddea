#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/types/summaries.hh"

namespace wirebird::broker {

class client_session;
struct slow_consumer_advisories;

/// Announces what a slow-consumer policy drops for one client, in advisories of the system account:
/// the first drop at once, and further ones summed once per drop_report_interval. The first of a
/// series is also logged. Lives in its session.
class drop_reports final : public timer {
 public:
  drop_reports(client_session& owner, const slow_consumer_advisories& advisories) noexcept
      : owner_(owner), advisories_(advisories) {}

  void on_dropped(instant now);
  /// Announces the drops since the last advisory. returns: whether there were any.
  bool report(instant now);

 private:
  void on_timer(instant now) override;

  client_session& owner_;
  const slow_consumer_advisories& advisories_;
  drop_totals reported_;
  std::uint64_t reported_replaced_ = 0;
  /// Of the latest drop, since a reload may remove the policy before the advisory.
  protocol::slow_consumer_policy policy_{};
};

}  // namespace wirebird::broker
