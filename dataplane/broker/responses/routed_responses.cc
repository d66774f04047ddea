#include "dataplane/broker/responses/routed_responses.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/subjects/reply_targets.hh"

#include <optional>

namespace wirebird::broker {

[[gnu::noinline]] bool routed_responses::publish_with_prefix(publication& message,
                                                             const describer& sender, instant now) {
  const std::string_view subject =
      with_.routed.find(message.from.here->id(), message.item.subject, now);
  if (subject.empty()) return false;
  std::optional<publication> response = with_.builder.rename(message, subject, message.item.reply);
  if (!response) return false;
  const match_ref targets = response->match(with_.interest);
  if (targets->fan_out() == 0) return false;
  message.item.count = response->item.count = 1;
  with_.fanouts.publish(*response, *targets, {}, now);
  import_answer(*response, sender, now);
  return true;
}

void routed_responses::import_answer(const publication& routed, const describer& sender,
                                     instant now) {
  const std::string_view subject = protocol::bare_reply(routed.item.subject);
  if (routed.from.account->services.empty() ||
      !(subject.starts_with("$JS.ACK.") || subject.starts_with("$JS.FC.")))
    return;
  std::optional<publication> answer = bare_.rename(routed, subject, routed.item.reply);
  if (!answer) return with_.counts.import_messages_lost.add();
  if (const match_ref targets = answer->match(with_.interest); !targets->services().empty())
    with_.bridge.apply_imports(*answer, *targets, sender(), now,
                               {.routed_subject = routed.item.subject});
}

[[gnu::noinline]] void routed_responses::publish_from_link(publication& message,
                                                           const describer& sender, instant now) {
  message.item.count = 1;
  const std::string_view subject = message.item.subject;
  const std::string& own = with_.rules.gateway.reply_prefix;
  const link_class from = message.from.link->of();
  if (is_account_edge(from)) import_answer(message, sender, now);
  const bool is_own_cluster =
      !own.empty() && protocol::cluster_hash_of(subject) == protocol::cluster_hash_of(own);
  // Without a route to the requester's server, the interest in the bare subject may still lead on.
  const bool goes_on =
      is_own_cluster ? from == link_class::gateway &&
                           with_.interest.table().find_entry(route_target_of(subject)) != nullptr
                     : is_account_edge(from);
  if (goes_on) with_.fanouts.publish(message, *message.match(with_.interest), {.queues = ""}, now);
  if (goes_on || !is_own_cluster) return;
  std::optional<publication> response =
      with_.builder.rename(message, protocol::bare_reply(subject), message.item.reply);
  if (!response) return with_.counts.deliveries_no_memory.add();
  // No subscriber has got it yet, not even in the responder's cluster.
  if (!is_account_edge(from)) response->from.link = nullptr;
  with_.bridge.publish_from_link(*response, response->match(with_.interest), std::nullopt, now);
}

}  // namespace wirebird::broker
