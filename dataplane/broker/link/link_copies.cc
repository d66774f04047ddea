// Which guarded copies of MQTT messages cross a link; see mqtt/ACCESS.md.
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/message/copy_rules.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/mqtt/records.hh"

#include <algorithm>
#include <string>

namespace wirebird::broker {

namespace {

using copy_form = guarded_copy::form;
using protocol::mqtt::members_queue;

/// Whether the account's mappings treat the copy as they treat its live message.
bool is_mapped_alike(subject_mapper& mapper, const publication& message, const guarded_copy& copy) {
  bool is_random = false;
  const auto mapped = [&](std::string_view subject) {
    const protocol::subject_mapping* const mapping = mapping_for(*message.from.account, subject);
    is_random = is_random || (mapping != nullptr && mapping->is_random());
    return std::string(mapping == nullptr ? subject : mapper.apply(*mapping, subject));
  };
  const std::string live = mapped(copy.subject);
  const std::string outer = mapped(message.item.subject);
  // A relay replaces its live message, so it may draw for itself.
  if (is_random && copy.kind != copy_form::relay) return false;
  if (copy.kind == copy_form::write) return outer == protocol::mqtt::message_stream.subject(live);
  return live == copy.subject && outer == message.item.subject;
}

/// returns: the plain subscription of the server for which the copy is meant.
std::string interest_of_addressee(const publication& message, const guarded_copy& copy) {
  if (copy.kind == copy_form::write) return protocol::mqtt::message_stream.subject(">");
  if (copy.kind == copy_form::delivery) return std::string(message.item.subject);
  return std::string(protocol::mqtt::reply_root)
      .append(copy.address)
      .append(copy.kind == copy_form::relay ? ".GL.all.>" : ".>");
}

/// Whether the peer of a route of this worker, or one of its leaf nodes, wants exactly this
/// subject.
bool is_wanted_behind(const subject_table& table, unsigned route, std::string_view subject,
                      account_id account) {
  std::string buffer;
  const subject_entry* const entry = table.find_entry(table_subject(subject, account, buffer));
  if (entry == nullptr) return false;
  const auto is_behind = [route](const subscription* one) {
    return one->kind == subscriber_kind::link && peer_of(*one).of == link_class::routed_leaf &&
           peer_of(*one).route == route;
  };
  const queue_group* const plain = table.find_group(*entry, {});
  return entry->routes.contains(route) ||
         (plain != nullptr && std::ranges::any_of(plain->remotes.items(), is_behind));
}

}  // namespace

bool link_session::passes_copy_interest(std::string_view subject, std::string_view queue,
                                        direction of_messages) const {
  if (protocol::mqtt::asks_for_envelopes(subject, queue)) return checks_envelopes();
  const std::string deliveries = protocol::mqtt::deliver_subject_of_idle(subject);
  return deliveries.empty() || (checks_envelopes() && permits(deliveries, of_messages));
}

bool link_session::is_addressee(const publication& message, const guarded_copy& copy,
                                std::string_view queue) const {
  if (!queue.empty()) return queue == members_queue;
  const account_state& account = *message.from.account;
  const std::string subject = interest_of_addressee(message, copy);
  if (terms_.link != link_class::route) return wanted_.has(account, subject, {});
  // A data connection does not know the interest of its route.
  return !number_ || is_wanted_behind(with_.interest.table(), *number_, subject, account.id);
}

/// The rules of routes have been applied to an imported message where it entered the cluster.
bool link_session::route_takes_copy(const publication& message, const guarded_copy& copy,
                                    std::string_view queue) const {
  if (copy.kind == copy_form::job)
    return checks_envelopes() &&
           permits(protocol::mqtt::deliver_subject_of_job(copy.reply), direction::out);
  return (checks_envelopes() || is_addressee(message, copy, queue)) &&
         (copy.kind != copy_form::relay || permits(copy.subject, direction::out));
}

bool link_session::leads_to_stream(const account_state& account, const guarded_copy& copy) const {
  if (copy.origin.empty() || !is_leaf_connection(terms_.link)) return false;
  std::string api = "$JS.";
  api.append(copy.domain).append(copy.domain.empty() ? "API." : ".API.");
  return wanted_.has(account, api + "STREAM.>", {}) || wanted_.has(account, api + ">", {});
}

bool link_session::edge_takes_write(const publication& message, const guarded_copy& copy) const {
  using enum direction;
  if (terms_.link == link_class::gateway) return is_addressee(message, copy, {});
  if (copy.is_confined || !terms_.headers) return false;
  if (!leads_to_stream(*message.from.account, copy))
    return permits(copy.subject, out) && (checks_envelopes() || is_addressee(message, copy, {}));
  // The devices of the origin drop the live message, so the delivery has to be able to return.
  return leads_to_origin(copy, in) ? !denies(copy.subject)
                                   : permits(copy.subject, out) && permits(copy.subject, in);
}

bool link_session::addressee_takes_copy(const account_state& account, const guarded_copy& copy,
                                        std::string_view queue) const {
  using enum direction;
  // A relay for plain subscriptions concerns only the publisher's cluster.
  if (copy.kind == copy_form::relay) return checks_envelopes() && !queue.empty();
  if (copy.kind == copy_form::job &&
      !(checks_envelopes() &&
        wanted_.has(account, protocol::mqtt::deliver_subject_of_job(copy.reply), members_queue)))
    return false;
  if (!copy.is_imported || terms_.link == link_class::gateway) return true;
  if (!copy.is_confined && permits(copy.subject, out)) return true;
  // The peer chooses its own name, so it must also have the permission to write this copy.
  return leads_to_origin(copy, out) && !denies(copy.subject) &&
         permits(protocol::mqtt::message_stream.subject(copy.subject), in);
}

bool link_session::lets_copy_out(const publication& message, std::string_view queue) {
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (!copy) return true;
  if (terms_.link == link_class::route) return route_takes_copy(message, *copy, queue);
  account_state& account = *message.from.account;
  if (copy->kind == copy_form::write) {
    if (edge_takes_write(message, *copy)) return true;
    if (!leads_to_stream(account, *copy)) return false;
  } else {
    if (!is_addressee(message, *copy, queue)) return false;
    if (addressee_takes_copy(account, *copy, queue) &&
        (!copy->is_imported || routes_admit(flow_.rules.route.imports, message, *copy)))
      return true;
  }
  if (queue.empty()) with_.output.links.answer_refused_copy(message);
  return false;
}

link_session::admission link_session::admission_of(const publication& message,
                                                   const guarded_copy& copy) const {
  using enum direction;
  using enum admission;
  if (copy.kind == copy_form::job &&
      !permits(protocol::mqtt::deliver_subject_of_job(copy.reply), in))
    return refused;
  if (!copy.is_imported && copy.kind != copy_form::relay) return unchanged;
  if (terms_.link == link_class::route)
    return routes_admit(flow_.rules.route.imports, message, copy) ? unchanged : refused;
  // Any server of the cluster may hold the stream, and deliver the message to any other.
  if (copy.is_imported && !(permits_reading(flow_.rules.route.exports, copy.subject) &&
                            routes_admit(flow_.rules.route.imports, message, copy)))
    return refused;
  if (terms_.link == link_class::gateway || (!copy.is_confined && permits(copy.subject, in) &&
                                             is_mapped_alike(with_.mapper, message, copy)))
    return unchanged;
  if (denies(copy.subject)) return refused;
  if (copy.kind == copy_form::write) return leads_to_origin(copy, out) ? confined : refused;
  return leads_to_origin(copy, in) ? returned : refused;
}

/// A mere wildcard may have asked for the delivery, so the link must not acknowledge it. A session
/// acknowledges any message without headers, whatever its topic.
void link_session::publish_empty_delivery(const publication& refused, std::string_view ack_subject,
                                          instant now) {
  std::optional<publication> empty = links_.mapped().make(refused.item.subject, "");
  if (!empty) return;
  const std::string reply =
      std::string(ack_subject) + "@" + protocol::mqtt::message_stream.subject("$refused");
  empty->item.reply = reply;
  empty->hash = refused.hash;
  empty->from = refused.from;
  empty->received = now;
  publish_in_account(*empty, std::string_view(), now);
}

[[gnu::noinline]] void link_session::publish_copy(publication& message, std::string_view queues,
                                                  instant now) {
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (copy) message.from.needs_checks = true;
  const admission decision = copy ? admission_of(message, *copy) : admission::unchanged;
  if (decision == admission::unchanged)
    return is_account_edge(terms_.link) ? publish_at_edge(message, queues, now)
                                        : publish_in_account(message, queues, now);
  message.item.count = 1;
  if (decision == admission::refused) {
    flow_.counts.publishes_refused.add();
    if (queues == members_queue) return with_.output.links.answer_refused_copy(message);
    if (copy->kind == copy_form::delivery) publish_empty_delivery(message, copy->reply, now);
    return;
  }
  message_builder builder(flow_.messages);
  std::string pieces;
  std::optional<publication> marked = builder.with_headers(
      message, protocol::mqtt::with_confinement(headers_of(message, pieces),
                                                decision == admission::confined));
  if (!marked) return flow_.counts.deliveries_no_memory.add();
  publish_in_account(*marked, queues, now);
}

}  // namespace wirebird::broker
