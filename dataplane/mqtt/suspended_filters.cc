#include "dataplane/mqtt/suspended_filters.hh"

#include "dataplane/mqtt/mqtt_client.hh"

#include <algorithm>
#include <utility>
#include <vector>

namespace wirebird::mqtt {

namespace {

/// Stops the deliveries of the subscription unless the client still has it. returns: whether they
/// are stopped.
bool suspend_if_forbidden(mqtt_session& session, const filter_part& part) {
  mqtt_client& client = *session.client();
  if (part.qos > 0 && !client.subscriber.may_use_consumers()) client.port->unsubscribe(part.sid);
  if (client.port->is_subscribed(part.sid))
    return session.record.consumers.contains(part.sid) && !session.order.has_started(part.sid);
  session.order.stop(part.sid);
  session.groups.remove_member(part.sid);
  return true;
}

}  // namespace

void suspend_or_resume_filters(mqtt_session& session) {
  mqtt_client& client = *session.client();
  if (!client.takes_messages() || session.awaits_filter_review) return;
  if (session.job != nullptr || !client.is_between_packets()) {
    session.awaits_filter_review = true;
    return session.after(10ms, [&session] {
      session.awaits_filter_review = false;
      suspend_or_resume_filters(session);
    });
  }
  const auto is_permitted = [&client](const filter_part& part) {
    return client.subscriber.may_subscribe(part.subject, part.sid, part.qos);
  };
  filter_packet resumed;
  for (const auto& [subject, qos] : session.record.filters) {
    const std::vector<filter_part> parts = parts_of({subject, qos});
    bool is_suspended = false;
    for (const filter_part& part : parts)
      if (session.client() != nullptr && suspend_if_forbidden(session, part)) is_suspended = true;
    if (is_suspended && std::ranges::all_of(parts, is_permitted))
      resumed.filters.push_back({subject, qos, session.options_of(subject)});
  }
  if (!resumed.filters.empty() && session.client() != nullptr)
    client.answers.run_alone([&session, resumed] { session.subscribe({resumed}); });
}

}  // namespace wirebird::mqtt
