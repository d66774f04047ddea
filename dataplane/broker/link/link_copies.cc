// Which guarded copies of MQTT messages cross a link; see mqtt/ACCESS.md.
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/publish/copy_rules.hh"
#include "dataplane/broker/publish/mapped_subject.hh"
#include "dataplane/broker/publish/message_builder.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/route/arguments.hh"

#include <string>

namespace wirebird::broker {

namespace {

using copy_form = guarded_copy::form;

/// The queue in which the members of a shared subscription get deliveries and relays.
constexpr std::string_view members_queue = "members";

bool is_for_member(std::string_view queues) noexcept {
  while (!queues.empty())
    if (protocol::take_argument(queues) == members_queue) return true;
  return false;
}

/// Whether the account's mappings treat the copy as they treat its live message.
bool is_mapped_alike(subject_mapper& mapper, const publication& message, const guarded_copy& copy) {
  const auto mapped = [&](std::string_view subject) {
    const protocol::subject_mapping* const mapping = mapping_for(*message.from.account, subject);
    return std::string(mapping == nullptr ? subject : mapper.apply(*mapping, subject));
  };
  const std::string live = mapped(copy.subject);
  const std::string outer = mapped(message.item.subject);
  if (copy.kind == copy_form::write) return outer == protocol::mqtt::message_stream.subject(live);
  return live == copy.subject && outer == message.item.subject;
}

/// Without an answer, refused messages would fill the window of their consumer.
void answer_refused_copy(own_messages& own, account_state& account, const guarded_copy& copy) {
  // So often, a group's consumer may choose again among members behind different links.
  constexpr std::uint64_t offers_max = 20;
  const auto answer = [&](const char* text) { own.post(account, std::string(copy.reply), text); };
  const auto info = protocol::mqtt::read_ack_subject(copy.reply);
  if (!info) return;
  const bool is_shared = !protocol::mqtt::deliver_subject_of_job(copy.reply).empty();
  if (copy.kind == copy_form::delivery)
    answer(is_shared && info->deliveries < offers_max ? "-NAK" : "");
  // The member that has passed the job on is busy, and would pass it on again at once.
  if (copy.kind == copy_form::job && is_shared) answer(R"(-NAK {"delay":100000000})");
}

}  // namespace

bool link_session::passes_copy_interest(std::string_view subject, std::string_view queue,
                                        direction of_messages) const {
  if (protocol::mqtt::asks_for_envelopes(subject, queue)) return checks_envelopes_;
  const std::string deliveries = protocol::mqtt::deliver_subject_of_idle(subject);
  return deliveries.empty() || (checks_envelopes_ && permits(deliveries, of_messages));
}

bool link_session::is_addressee(const publication& message, const guarded_copy& copy,
                                std::string_view queues) const {
  const auto wants = [&](std::string_view subject) {
    return wanted_.has(*message.from.account, subject, {});
  };
  if (copy.kind == copy_form::delivery) return is_for_member(queues) || wants(message.item.subject);
  if (copy.kind == copy_form::relay) return is_for_member(queues);
  return wants(std::string(protocol::mqtt::reply_root).append(copy.address).append(".>"));
}

/// The rules of routes have been applied to an imported message where it entered the cluster.
bool link_session::route_takes_copy(const guarded_copy& copy) const {
  if (copy.kind == copy_form::job)
    return checks_envelopes_ &&
           permits(protocol::mqtt::deliver_subject_of_job(copy.reply), direction::out);
  // Each server of the cluster may have dropped the live copy of an unstored message.
  return copy.kind != copy_form::relay || ((checks_envelopes_ || copy.address == "unstored") &&
                                           permits(copy.subject, direction::out));
}

bool link_session::edge_takes_write(const account_state& account, const guarded_copy& copy) const {
  using enum direction;
  // A hub makes an exception only for deliveries to the origin itself. If they could not return
  // through this server, the origin has to learn that the message is not stored.
  if (terms_.link == link_class::hub && !copy.origin.empty() && !leads_to_origin(copy, in) &&
      !permits(copy.subject, in))
    return false;
  // A peer that is not known to check copies gets them only if it has a stream for them.
  return terms_.headers && permits(copy.subject, out) &&
         ((checks_envelopes_ && terms_.link != link_class::gateway) ||
          wanted_.has(account, protocol::mqtt::message_stream.subject(">"), {}));
}

bool link_session::addressee_takes_copy(const account_state& account,
                                        const guarded_copy& copy) const {
  using enum direction;
  if (copy.kind == copy_form::relay) return checks_envelopes_;
  if (copy.kind == copy_form::job &&
      !(checks_envelopes_ &&
        wanted_.has(account, protocol::mqtt::deliver_subject_of_job(copy.reply), members_queue)))
    return false;
  return !copy.is_imported || permits(copy.subject, out) ||
         (leads_to_origin(copy, out) && permits(copy.subject, in));
}

bool link_session::lets_copy_out(const publication& message, std::string_view queues) {
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (!copy) return true;
  account_state& account = *message.from.account;
  if (terms_.link == link_class::route) return route_takes_copy(*copy);
  if (copy->kind == copy_form::write) return edge_takes_write(account, *copy);
  if (!is_addressee(message, *copy, queues)) return false;
  if (addressee_takes_copy(account, *copy)) return true;
  flow_.counts.deliveries_refused.add(message.item.count);
  answer_refused_copy(with_.own, account, *copy);
  return false;
}

bool link_session::permits_incoming_copy(const publication& message,
                                         const guarded_copy& copy) const {
  using enum direction;
  if (copy.kind == copy_form::job &&
      !permits(protocol::mqtt::deliver_subject_of_job(copy.reply), in))
    return false;
  if (!copy.is_imported && copy.kind != copy_form::relay) return true;
  if (copy.kind != copy_form::write && leads_to_origin(copy, in)) return true;
  if (!permits(copy.subject, in)) return false;
  if (terms_.link == link_class::route) return true;
  // Any server of the cluster may hold the stream, and deliver the message to any other.
  if (copy.is_imported && !(permits_reading(flow_.rules.route.exports, copy.subject) &&
                            permits_reading(flow_.rules.route.imports, copy.subject)))
    return false;
  return !is_leaf_connection(terms_.link) || is_mapped_alike(with_.mapper, message, copy);
}

[[gnu::noinline]] bool link_session::admit_copy(publication& message, std::string_view queues,
                                                instant now) {
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (!copy) return true;
  message.from.needs_checks = true;
  if (permits_incoming_copy(message, *copy)) return true;
  flow_.counts.publishes_refused.add(message.item.count);
  if (is_for_member(queues)) {
    answer_refused_copy(with_.own, *message.from.account, *copy);
  } else if (copy->kind == copy_form::delivery) {
    // A mere wildcard may have asked for it. Only the session acknowledges this empty substitute.
    std::optional<publication> empty = links_.mapped().make(message.item.subject, "");
    if (!empty) return false;
    const std::string reply =
        std::string(copy->reply) + "@" + protocol::mqtt::message_stream.subject("-");
    empty->item.reply = reply;
    empty->hash = message.hash;
    empty->from = message.from;
    empty->received = now;
    publish_in_account(*empty, queues, now);
  }
  return false;
}

}  // namespace wirebird::broker
