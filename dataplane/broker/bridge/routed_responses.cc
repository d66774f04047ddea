#include "dataplane/broker/bridge/routed_responses.hh"

#include "dataplane/broker/flow/flow_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/subjects/reply_targets.hh"

#include <optional>

namespace wirebird::broker {

[[gnu::noinline]] bool routed_responses::publish_with_prefix(publication& message, instant now) {
  const std::string_view subject =
      flow_.routed.find(message.from.here->id(), message.item.subject, now);
  if (subject.empty()) return false;
  std::optional<publication> response = builder_.rename(message, subject, message.item.reply);
  if (!response) return false;
  const match_ref targets = response->match(interest_);
  if (targets->fan_out() == 0) return false;
  message.item.count = response->item.count = 1;
  fanouts_.publish(*response, *targets, {}, now);
  return true;
}

[[gnu::noinline]] void routed_responses::publish_from_link(publication& message, instant now) {
  message.item.count = 1;
  const std::string_view subject = message.item.subject;
  const std::string& own = flow_.rules.gateway.reply_prefix;
  const link_class from = message.from.link->of();
  const bool is_own_cluster =
      !own.empty() && protocol::cluster_hash_of(subject) == protocol::cluster_hash_of(own);
  // Without a route to the requester's server, the interest in the bare subject may still lead on.
  const bool goes_on = is_own_cluster
                           ? from == link_class::gateway &&
                                 interest_.table().find_entry(route_target_of(subject)) != nullptr
                           : is_account_edge(from);
  if (goes_on) fanouts_.publish(message, *message.match(interest_), {.queues = ""}, now);
  if (goes_on || !is_own_cluster) return;
  std::optional<publication> response =
      builder_.rename(message, protocol::bare_reply(subject), message.item.reply);
  if (!response) return flow_.counts.deliveries_no_memory.add();
  // No subscriber has got it yet, not even in the responder's cluster.
  if (!is_account_edge(from)) response->from.link = nullptr;
  bridge_.publish_from_link(*response, response->match(interest_), std::nullopt, now);
}

}  // namespace wirebird::broker
