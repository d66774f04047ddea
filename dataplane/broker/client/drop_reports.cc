#include "dataplane/broker/client/drop_reports.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/limits.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

void drop_reports::on_dropped(instant now) {
  policy_ = owner_.policy();
  if (is_armed()) return;
  owner_.flow().events.on_refusal(owner_.identity(),
                                  "Slow Consumer Detected: dropping messages by the policy " +
                                      std::string(policy_name(policy_)));
  owner_.flow().timers.arm(*this, now);
}

void drop_reports::on_timer(instant now) {
  if (report(now)) owner_.flow().timers.arm(*this, now + drop_report_interval);
}

bool drop_reports::report(instant now) {
  const drop_totals total = owner_.dropped();
  const drop_totals before = std::exchange(reported_, total);
  if (total.messages == before.messages) return false;
  const std::uint64_t replaced = owner_.totals_of_policy().replaced;
  const std::uint64_t replaced_before = std::exchange(reported_replaced_, replaced);
  session_summary about = owner_.summary();
  about.account = owner_.account().name;
  advisories_.post(about, "DROPPED", "io.wirebird.advisory.v1.messages_dropped", now,
                   [&](protocol::json_object_writer& event) {
                     event.add("policy", policy_name(policy_));
                     event.add("dropped_msgs", total.messages - before.messages);
                     event.add("dropped_bytes", total.bytes - before.bytes);
                     event.add("total_dropped_msgs", total.messages);
                     event.add("total_dropped_bytes", total.bytes);
                     event.add("replaced_msgs", replaced - replaced_before);
                     event.add("total_replaced_msgs", replaced);
                   });
  return true;
}

}  // namespace wirebird::broker
