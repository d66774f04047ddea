#include "dataplane/broker/delivery/client_delivery.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/connection/output/output_trace.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/copies/receivers.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/message/hidden_events.hh"
#include "dataplane/broker/message/oversized_reply.hh"
#include "dataplane/broker/replies/reply_permits.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"
#include "protocol/writer.hh"

#include <string>

namespace wirebird::broker {
namespace {

[[gnu::noinline]] void grant_for_request(reply_permits& permits, const publication& request,
                                         std::string_view reply, instant now) {
  if (!request.item.has_headers()) return permits.grant(reply, now);
  std::string buffer;
  permits.grant(reply, now, headers_of(request, buffer));
}

/// returns: the item without the parts of its reply subject that only servers see.
protocol::batch_item as_shown_to_clients(const publication& message) noexcept {
  protocol::batch_item shown = message.item;
  shown.reply = protocol::bare_reply(shown.reply);
  if (message.from.names_subject) {
    const protocol::delivered_names names = protocol::split_ack_reply(shown.reply);
    shown.subject = names.subject;
    shown.reply = names.reply;
  }
  return shown;
}

/// `subject`: as the client would see it.
bool is_denied(const subscription& by, const publication& message, std::string_view subject) {
  if (!by.filtered && !message.from.needs_checks) return false;
  if (!may_receive(message, client_receiver{by, subject})) return true;
  if (!by.filtered) return false;
  if (is_hidden_event(*by.owner, subject)) return true;
  const auth::permissions* const rules = by.owner->terms().may;
  return rules != nullptr &&
         !auth::may_deliver(*rules, subject, by.group == nullptr ? "" : by.group->text());
}

protocol::message_op line_for(const subscription& by, const protocol::batch_item& shown) noexcept {
  const bool has_headers = shown.has_headers() && by.owner->terms().headers;
  return {.subject = shown.subject,
          .sid = by.sid(),
          .reply = shown.reply,
          .header_size = shown.header_size,
          .total_size = shown.total_size - (has_headers ? 0 : shown.header_size),
          .has_headers = has_headers};
}

}  // namespace

[[gnu::noinline]] bool client_delivery::to_each(std::span<subscription* const> targets,
                                                publication& message) {
  mqtt_.forget_item();
  if (!message.suits_outlets()) return deliver_to_each(targets, message);
  bool is_taken = false;
  subscription* const* const end = targets.data() + targets.size();
  for (subscription* const* next = targets.data(); next != end;) {
    subscription* const* const checked = append<false>(next, end, message.item);
    if (checked == end) return true;
    if (deliver(**checked, message) || checked != next) is_taken = true;
    next = checked + 1;
  }
  return is_taken;
}

[[gnu::noinline, gnu::flatten]] bool client_delivery::open(subscriber& target, bool has_headers,
                                                           std::size_t bytes) {
  return !refuses_echo(target) && writer_.takes_unchecked(target, has_headers, bytes) &&
         target.open_outlet(bytes);
}

/// Subscribers that chose the same sid get the same text, so it is written once for all of them.
inline std::uint32_t client_delivery::append_repeats(subscription& by, const publication& message,
                                                     const subscription*& last) {
  const protocol::batch_item& item = message.item;
  if (needs_checks(by) || refuses_echo(*by.owner)) return 0;
  const std::size_t front = front_bytes(item, item.has_headers()) + by.sid().size();
  const std::size_t bytes = (front + item.body_bytes) * item.count;
  if (!writer_.takes_unchecked(*by.owner, item.has_headers(), bytes)) return 0;
  stream::send_queue& out = by.owner->output();
  std::uint32_t done = item.count;
  if (bytes < shared_text_min || last == nullptr || !protocol::equal_texts(last->sid(), by.sid()) ||
      !out.append_end_of(last->owner->output(), bytes)) {
    write_front(writer_.new_front(front), item, item.has_headers(), by.sid());
    done = writer_.write_repeats(out, item);
    last = &by;
  }
  by.delivered += done;
  if (!item.reply.empty()) {
    by.owner->on_request(item.reply);
    by.owner->count_requests(by, item.reply, done);
  }
  writer_.on_written(*by.owner, *message.from.account, done, done * item.total_size, last != &by);
  return done;
}

[[gnu::noinline, gnu::flatten]] bool client_delivery::deliver_to_each(
    std::span<subscription* const> targets, publication& message) {
  const bool is_copied = !message.is_shared() && !message.from.needs_checks;
  const subscription* last = nullptr;
  bool is_taken = false;
  for (subscription* const one : targets) {
    const std::uint32_t done = is_copied ? append_repeats(*one, message, last) : 0;
    if (done > 0) is_taken = true;
    if (done == message.item.count) continue;
    last = nullptr;  // a checked delivery may write to any connection, or close it
    if (deliver(*one, message, done)) is_taken = true;
  }
  return is_taken;
}

[[gnu::noinline]] bool client_delivery::deliver(subscription& by, publication& message,
                                                std::uint32_t first, reached_as role) {
  if (by.retired) return false;
  const bool is_traced = message.from.trace != nullptr;
  if (!by.is_shadow)
    return is_traced ? deliver_traced(by, message, role)
                     : deliver_checked(by, message, first, role);
  const reached_as original_role = by.group != nullptr && by.group->kind != queue_kind::ordinary
                                       ? reached_as::subgroup_member
                                       : reached_as::subscriber;
  const shadow_source source = source_of(by);
  if (source.rule == nullptr) return deliver(*source.original, message, first, original_role);
  return is_traced ? deliver_traced(by, message, original_role)
                   : deliver_imported(by, message, original_role);
}

std::string_view client_delivery::imported_subject(const subscription& shadow,
                                                   const publication& message) const {
  if (message.from.is_imported) return {};
  const auto [original, rule] = source_of(shadow);
  const std::string_view subject =
      rule->to_importer.apply(message.item.subject, with_.subject_buffer);
  if (!may_receive(message, importing_subscriber{*original, *rule, subject})) return {};
  if (subject.empty() && message.from.trace == nullptr)
    with_.counts.import_messages_lost.add(message.item.count);
  return subject;
}

bool client_delivery::deliver_imported(const subscription& shadow, const publication& message,
                                       reached_as role) {
  publication imported = message.view();
  imported.item.subject = imported_subject(shadow, message);
  if (imported.item.subject.empty()) return false;
  subscription& original = *source_of(shadow).original;
  // Only MQTT has subgroups, and its deliveries use no outlet.
  if (!original.is_mqtt) return to(original, imported);
  mqtt_.forget_item();
  return deliver(original, imported, 0, role);
}

bool client_delivery::deliver_traced(subscription& found, publication& traced, reached_as role) {
  publication message = traced.view();
  message_trace& trace = *message.from.trace;
  subscription* by = &found;
  const account_state& account = *found.owner->terms().account;
  bool is_listed = !found.owner->terms().is_control;
  if (found.is_shadow) {
    const shadow_source source = source_of(found);
    message.item.subject = imported_subject(found, traced);
    if (message.item.subject.empty()) return false;
    trace.add_stream_export(account.name, message.item.subject);
    by = source.original;
    is_listed = is_listed && source.rule->allows_trace;
  }
  // A delivery may end the subscription, and with it the texts in the table.
  const std::string pattern(plain_subject(found.subject->text()));
  const std::string queue(by->group == nullptr ? std::string_view() : by->group->text());
  const subscriber& target = *by->owner;
  std::string_view error;
  if (refuses_echo(target))
    error = "Not delivered because of no echo";
  else if (is_denied(*by, message, as_shown_to_clients(message).subject))
    error = "Not delivered because subscription denies this subject";
  const bool is_taken = trace.is_trace_only() ? error.empty() && target.is_open()
                                              : deliver_checked(*by, message, 0, role);
  if (!is_taken && error.empty()) error = egress_closed;
  if (is_listed)
    trace.add_egress({.to = target.identity(),
                      .account = account.id == trace.record().account ? "" : account.name,
                      .subscription = pattern,
                      .queue = queue,
                      .error = error});
  return is_taken;
}

bool client_delivery::deliver_checked(subscription& by, publication& message, std::uint32_t first,
                                      reached_as role) {
  const subscriber& target = *by.owner;
  if (refuses_echo(target) || !target.is_open()) return false;
  const protocol::batch_item shown = as_shown_to_clients(message);
  if (is_denied(by, message, shown.subject)) {
    if (!is_hidden_event(target, shown.subject))
      with_.counts.deliveries_refused.add(shown.count - first);
    return false;
  }
  if (target.terms().is_mqtt) [[unlikely]]
    return mqtt_.deliver(by, message, shown, role);
  if (shown.total_size > target.flow().limits.max_payload) [[unlikely]] {
    message_builder builder(with_.messages);
    if (auto error = error_for_oversized_reply(message, *by.owner, builder))
      return deliver_one(by, *error, as_shown_to_clients(*error));
  }
  if (shown.count == 1) return deliver_one(by, message, shown);
  bool is_taken = false;
  // One of the messages may close the subscriber.
  for (std::uint32_t i = first; i < shown.count && target.is_open() && !by.retired; ++i)
    if (publication one = message.only(i); deliver_one(by, one, shown)) is_taken = true;
  return is_taken;
}

[[gnu::noinline, gnu::flatten]] bool client_delivery::deliver_one(
    subscription& by, publication& message, const protocol::batch_item& shown) {
  subscriber& target = *by.owner;
  const instant now = with_.batch.now;
  target.close_outlet();
  bool is_held = false;
  if (target.has_policy()) [[unlikely]] {
    const policy_path path = target.dropping().choose_path(by, shown, now);
    if (path == policy_path::interval) to_own_table(by, message, shown);
    if (path == policy_path::interval || path == policy_path::none)
      return path != policy_path::none;
    is_held = path == policy_path::held;
  }
  const bool is_written = !is_held && make_room_and_write(by, message, shown);
  if (!is_written && !target.has_policy()) {
    target.on_delivery_failed(now);
    return false;
  }
  ++by.delivered;
  if (with_.taps.is_any) [[unlikely]]
    show_to_taps(by, message, shown);
  if (reply_permits* const permits = target.terms().replies;
      permits != nullptr && !shown.reply.empty())
    grant_for_request(*permits, message, shown.reply, now);
  if (!shown.reply.empty() && target.is_open()) {
    target.on_request(shown.reply);
    target.count_requests(by, shown.reply);
  }
  if (const char* const reply = message.item.reply.data(); shown.reply.data() != reply)
    with_.routed.remember(*target.terms().account, target.id(),
                          {reply, protocol::routed_prefix_bytes + shown.reply.size()}, now);
  if (is_written)
    writer_.on_written(target, *message.from.account, 1, line_for(by, shown).total_size);
  else
    hold(by, message, line_for(by, shown));
  if (by.max != 0 && by.delivered >= by.max && !by.retired) target.retire(by);
  return true;
}

[[gnu::noinline]] void client_delivery::show_to_taps(const subscription& by,
                                                     const publication& message,
                                                     const protocol::batch_item& shown) const {
  // A message from a stream answers a pull, although the client sees another subject.
  if (request_observer* const observer = with_.taps.requests)
    with_.batch.guard.call(observer)->on_delivered(
        {by.owner->id(), message.item.subject, shown.reply, with_.batch.now}, by.group != nullptr);
  if (!with_.rules.trace) return;
  const protocol::message_op line = line_for(by, shown);
  std::string text(protocol::size_of(line), ' ');
  protocol::write(text.data(), line);
  trace_delivery(*by.owner, text);
}

bool client_delivery::make_room_and_write(subscription& by, const publication& message,
                                          const protocol::batch_item& shown) {
  subscriber& target = *by.owner;
  const bool has_headers = shown.has_headers() && target.terms().headers;
  const std::size_t front = front_bytes(shown, has_headers) + by.sid().size();
  write_front(writer_.new_front(front), shown, has_headers, by.sid());
  if (!with_.memory_use.output_is_full() && writer_.write_one(target, message)) return true;
  const bool has_room = with_.eviction.make_room(with_.batch.now);
  if (!target.is_open()) return false;
  // Without room, a message may still fit into the last block of this subscriber, and a subscriber
  // that keeps up needs little.
  const stream::send_queue& out = target.output();
  const std::size_t size = front + (message.is_shared() ? 0 : shown.body_bytes);
  return (has_room || size <= out.open_bytes() ||
          with_.memory_use.may_use_spare(out.pinned_bytes() + size)) &&
         writer_.write_one(target, message);
}

[[gnu::noinline]] void client_delivery::hold(const subscription& by, publication& message,
                                             const protocol::message_op& line) {
  const std::uint32_t bytes = line.total_size + 2;
  const std::uint32_t skipped = message.item.body_bytes - bytes;
  offered_message offer{
      .line = line, .tail = {}, .is_value = line.reply.empty() && by.group == nullptr};
  if (message.item.is_large() && message.store(with_.messages)) {
    offer.shared = &message.stored;
    offer.shared_from = message.stored_offset() + skipped;
  } else {
    offer.tail = {message.item.body + skipped, bytes};
  }
  by.owner->dropping().hold_message(offer, with_.batch.now);
}

void client_delivery::permit_reply(const subscriber& target, std::string_view reply,
                                   std::string_view headers, instant now) const {
  reply_permits* const permits = target.terms().replies;
  if (permits != nullptr && !reply.empty()) permits->grant(reply, now, headers);
}

}  // namespace wirebird::broker
