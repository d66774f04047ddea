#include "dataplane/broker/bridge/own_messages.hh"

#include "dataplane/broker/bridge/account_bridge.hh"

namespace wirebird::broker {

void own_messages::publish(account_state& account, std::string_view subject,
                           std::string_view payload, instant now) {
  std::optional<publication> message = with_.builder.make(subject, payload);
  if (!message) return with_.lost_messages.add();
  message->from.account = &account;
  message->received = now;
  const match_ref targets = message->match(with_.interest);
  if (targets->has_responses())
    static_cast<void>(with_.bridge.take_responses(*message, waiter::none, now));
  with_.fanouts.publish(*message, *targets, {.waits = waiter::none}, now);
  with_.output.end();
}

void own_messages::post(account_state& account, std::string subject, std::string payload) {
  posted_.push_back({&account, std::move(subject), std::move(payload)});
  with_.tasks.wake(*this);
}

void own_messages::step(instant now) {
  for (const posted& each : std::exchange(posted_, {}))
    publish(*each.account, each.subject, each.payload, now);
}

}  // namespace wirebird::broker
