#include "dataplane/broker/client/drop_reports.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/limits.hh"
#include "protocol/json_writer.hh"
#include "protocol/server_description.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

void drop_reports::on_dropped(instant now) {
  policy_ = owner_.policy();
  if (is_armed()) return;
  state_.events.on_refusal(owner_.identity(),
                           "Slow Consumer Detected: dropping messages by the policy " +
                               std::string(policy_name(policy_)));
  state_.timers.arm(*this, now);
}

void drop_reports::on_timer(instant now) {
  if (report(now)) state_.timers.arm(*this, now + drop_report_interval);
}

bool drop_reports::report(instant now) {
  const drop_totals total = owner_.dropped();
  const drop_totals before = std::exchange(reported_, total);
  if (total.messages == before.messages) return false;
  const std::string account(owner_.account().name);
  const bool fits_a_subject = account.find_first_of(" \t\r\n") == std::string::npos;
  if (!state_.tenants.has_system() || state_.is_shut_down || !fits_a_subject) return true;
  constexpr std::size_t half_of_id = 11;
  const duration offset = state_.rules.wall_clock_offset;
  const session_summary described = owner_.summary();
  std::string client;
  append_json(client, {described, state_.names, offset, true});
  const std::string time = rfc3339_time(now.time_since_epoch() + offset);
  protocol::json_object_writer event;
  event.add("type", "io.wirebird.advisory.v1.messages_dropped");
  const std::string first_half = token_of(state_.choices.next(), half_of_id);
  event.add("id", first_half + token_of(state_.choices.next(), half_of_id));
  event.add("timestamp", time);
  event.add_json("server", protocol::server_object(description_of(*state_.identity), time));
  event.add_json("client", client);
  event.add("policy", policy_name(policy_));
  event.add("dropped_msgs", total.messages - before.messages);
  event.add("dropped_bytes", total.bytes - before.bytes);
  event.add("total_dropped_msgs", total.messages);
  event.add("total_dropped_bytes", total.bytes);
  state_.own.post(state_.tenants.system(), "$SYS.ACCOUNT." + account + ".SLOW_CONSUMER.DROPPED",
                  std::move(event).finish());
  return true;
}

}  // namespace wirebird::broker
