#include "dataplane/broker/bridge/own_messages.hh"

#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/flow/flow_state.hh"

namespace wirebird::broker {

own_messages::own_messages(flow_state& flow, subscriptions& interest, batch_output& output,
                           fanout& fanouts, account_bridge& bridge) noexcept
    : flow_(flow),
      interest_(interest),
      output_(output),
      fanouts_(fanouts),
      bridge_(bridge),
      builder_(flow) {}

void own_messages::publish(account_state& account, std::string_view subject,
                           std::string_view payload, instant now) {
  std::optional<publication> message = builder_.make(subject, payload);
  if (!message) return flow_.counts.import_messages_lost.add();
  message->from.account = &account;
  message->received = now;
  const match_ref targets = message->match(interest_);
  if (targets->has_responses())
    static_cast<void>(bridge_.take_responses(*message, waiter::none, now));
  fanouts_.publish(*message, *targets, {.waits = waiter::none}, now);
  output_.end();
}

void own_messages::post(account_state& account, std::string subject, std::string payload) {
  posted_.push_back({&account, std::move(subject), std::move(payload)});
  flow_.tasks.wake(*this);
}

void own_messages::step(instant now) {
  for (const posted& each : std::exchange(posted_, {}))
    publish(*each.account, each.subject, each.payload, now);
}

}  // namespace wirebird::broker
