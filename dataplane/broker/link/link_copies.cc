// What a link tells the rules of copies/link_rules.hh, and how it carries out their results.
#include "dataplane/broker/copies/link_rules.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/subjects/account.hh"

#include <algorithm>
#include <optional>
#include <string>

namespace wirebird::broker {

bool link_session::peer_wants(const account_state& account, std::string_view subject,
                              std::string_view queue) const {
  if (terms_.link != link_class::route) return wanted_.has(account, subject, queue);
  if (!number_) return true;  // a data connection does not know the interest of its route
  const subject_table& table = with_.interest.table();
  std::string buffer;
  const subject_entry* const entry = table.find_entry(table_subject(subject, account.id, buffer));
  if (entry == nullptr) return false;
  const auto is_behind = [route = *number_](const subscription* one) {
    return one->kind == subscriber_kind::link && peer_of(*one).of == link_class::routed_leaf &&
           peer_of(*one).route == route;
  };
  const queue_group* const plain = table.find_group(*entry, {});
  return entry->routes.contains(*number_) ||
         (plain != nullptr && std::ranges::any_of(plain->remotes.items(), is_behind));
}

[[gnu::noinline]] void link_session::publish_copy(publication& message, std::string_view queues,
                                                  instant now) {
  const copy_admission admission = admit_copy(message, {*this, *this}, queues, with_.mapper);
  if (admission.is_copy) message.from.needs_checks = true;
  if (!admission.is_refused && admission.headers.empty())
    return is_account_edge(terms_.link) ? publish_at_edge(message, queues, now)
                                        : publish_in_account(message, queues, now);
  message.item.count = 1;
  if (!admission.is_refused) {
    message_builder builder(flow_.messages);
    std::optional<publication> marked = builder.with_headers(message, admission.headers);
    if (!marked) return flow_.counts.deliveries_no_memory.add();
    return publish_in_account(*marked, queues, now);
  }
  flow_.counts.publishes_refused.add();
  with_.output.links.post(admission.answer);
  if (admission.empty_delivery_reply.empty()) return;
  std::optional<publication> empty = links_.mapped().make(message.item.subject, "");
  if (!empty) return;
  empty->item.reply = admission.empty_delivery_reply;
  empty->hash = message.hash;
  empty->from = message.from;
  empty->received = now;
  publish_in_account(*empty, std::string_view(), now);
}

}  // namespace wirebird::broker
