// From received bytes to published messages: the path of nearly all input.
#include "dataplane/auth/permission.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/client/client_trace.hh"
#include "dataplane/broker/client/reserved_replies.hh"
#include "dataplane/broker/fanout/fanout_direct.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/scan_window.hh"
#include "dataplane/broker/message/special_headers.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "dataplane/broker/tenants/system_imports.hh"
#include "dataplane/stream/same_machine.hh"
#include "protocol/batch_scanner.hh"
#include "protocol/local_inbox.hh"
#include "protocol/request_info.hh"
#include "protocol/subject.hh"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::string_view raft_prefix = "$NRG.";

/// Removes `Nats-Request-Info`, and puts a space before the value of `Nmqtt-Pub`, as NATS libraries
/// do: only servers may claim that a message is stored. A changed message lies in `builder`.
/// The stored copy of an imported message gets checked deliveries.
/// returns: false if there is no memory for it.
bool handle_server_headers(publication& message, message_builder& builder, bool may_grow) {
  std::string pieces;
  const std::string_view block = headers_of(message, pieces);
  const std::string_view subject = message.item.subject;
  if (has_imported_header(block)) message.from.needs_checks = true;
  if (!protocol::mentions_request_info(block) && !forwards_mqtt_message(subject, block))
    return true;
  std::string kept;
  protocol::append_without_request_info(kept, block);
  if (may_grow && forwards_mqtt_message(subject, kept)) disclaim_stored_copy(kept);
  std::optional<publication> copy = builder.with_headers(message, kept);
  if (copy) message = std::move(*copy);
  return copy.has_value();
}

/// Tells the subscribers of the next item how its publisher reacts to those that lag.
void follow_pace(publication& next, const wait_rule& rule, instant now) noexcept {
  const std::uint8_t flags = rule.is_watching(now) ? next.from.here->pace_flags() : 0;
  const bool does_not_wait = rule.is_refusing(now);
  if (flags == next.from.pace_flags && does_not_wait == next.from.does_not_wait) return;
  next.from.pace_flags = flags;
  next.from.does_not_wait = does_not_wait;
  next.batch = 0;
}

/// Whether fanout::append() can take the item, if its publisher may send it.
bool suits_direct_fanout(const protocol::batch_item& item, const match_result& plan) noexcept {
  return plan.is_direct() && item.count == 1 && !item.is_large() &&
         (item.reply.empty() || !is_reserved_reply(item.reply));
}

}  // namespace

[[gnu::noinline]] bool client_session::passes_gates(std::string_view subject, std::size_t bytes,
                                                    bool is_complete, instant now) {
  const bool shows_receivers = !subject.empty() && mapping_for(account(), subject) == nullptr;
  return flow_.gates.admits(*this,
                            {subject, static_cast<std::uint32_t>(bytes), is_complete,
                             shows_receivers ? &with_.interest : nullptr},
                            now);
}

[[gnu::noinline]] bool client_session::batch_passes_gates(std::string_view input, instant now) {
  const std::string_view front = input.substr(0, arena::block_bytes_max);
  const protocol::batch_scanner scanner(front.data() + front.size(), input_.limits(), 0);
  protocol::batch_item first;
  // Any other message is gathered, and meets the gates then.
  return !scanner.scan_client(front.data(), first) ||
         passes_gates(first.subject, front.size(), true, now);
}

// The scanner, the match and the deliveries become one loop here.
[[gnu::noinline, gnu::flatten]] bool client_session::take_batch(std::string_view& input,
                                                                instant now) {
  if (flow_.rules.trace) return false;
  const std::string_view front = input.substr(0, arena::block_bytes_max);
  const protocol::batch_scanner scanner(front.data() + front.size(), input_.limits(),
                                        verbose_ ? 0 : with_.fanouts.item_bytes_max());
  publication next = begin_publishing(now);
  next.from.is_busy = flow_.tasks.is_input_busy();
  protocol::batch_item& item = next.item;
  const char* at = front.data();
  subscriptions& interest = with_.interest;
  fanout& fanouts = with_.fanouts;
  bool is_direct = publishes_directly();
  const bool is_unchecked = terms_.may == nullptr && !is_service();
  const account_id id = account().id;
  const auto scan = [&](const char* line, protocol::batch_item& out, std::uint64_t& hash,
                        std::string_view*) {
    if (!scanner.scan_client(line, out)) return false;
    hash = interest.hash()(out.subject, id);
    return has_plain_headers(out);
  };
  scan_window ahead(interest.cache());
  while (ahead.next(at, scan, next)) {
    match_result& plan = interest.plan_for(next.key());
    if (is_direct && suits_direct_fanout(item, plan) && (is_unchecked || admits_directly(item)))
        [[likely]] {
      at += item.stride;
      item.count = 1;  // repeated for the compiler, which has lost it in a call
      count_published(item, now);
      if (fanouts.append<false>(next, plan, {}, now)) [[likely]]
        continue;
      on_fanout(next, now);
    } else {
      const char* const end = at + item.count * item.stride;
      next.ends_input = end == input.data() + input.size();
      at = take_item(next, plan, at, now);
      if (at != end) break;
    }
    if (!may_read()) break;
    is_direct = publishes_directly();
  }
  if (at == front.data()) return false;
  last_input_ = now;
  with_.output.end();
  input.remove_prefix(static_cast<std::size_t>(at - front.data()));
  return true;
}

bool client_session::take_lone(std::string_view input, instant now) {
  if (flow_.rules.trace || !publishes_directly()) return false;
  const protocol::batch_scanner scanner(input.data() + input.size(), input_.limits(), 0);
  protocol::batch_item item;
  if (!scanner.scan_client(input.data(), item) || item.stride != input.size() ||
      !has_plain_headers(item))
    return false;
  const std::uint64_t hash = with_.interest.hash()(item.subject, account().id);
  match_result& plan = with_.interest.plan_for({item.subject, hash, account().id});
  if (!suits_direct_fanout(item, plan) || !admits_directly(item)) [[unlikely]]
    return take_lone_item(item, hash, plan, input.data(), now);
  count_published(item, now);
  last_input_ = now;
  const wait_rule* const rule = pace();
  if ((rule != nullptr && rule->is_watching(now)) ||
      !with_.fanouts.send_lone(item, {.here = this, .account = &account()}, plan, now))
    append_lone(item, hash, plan, now);
  return true;
}

[[gnu::noinline, gnu::flatten, gnu::hot]] void client_session::append_lone(
    const protocol::batch_item& item, std::uint64_t hash, match_result& plan, instant now) {
  publication next = begin_publishing(now);
  next.item = item;
  next.hash = hash;
  if (!with_.fanouts.append<false, true>(next, plan, {}, now)) on_fanout(next, now);
  with_.output.end();
}

[[gnu::noinline]] bool client_session::take_lone_item(const protocol::batch_item& item,
                                                      std::uint64_t hash, match_result& plan,
                                                      const char* line, instant now) {
  publication next = begin_publishing(now);
  next.item = item;
  next.hash = hash;
  next.ends_input = true;
  if (take_item(next, plan, line, now) == line) return false;
  with_.output.end();
  return true;
}

inline bool client_session::has_plain_headers(const protocol::batch_item& item) const {
  return !item.has_headers() || (terms_.headers && !has_special_headers(item, account()));
}

inline bool client_session::publishes_directly() const noexcept {
  return !verbose_ && !is_catalogue_ && limiter_ == nullptr && !account().is_inspected &&
         with_.routed.empty() && with_.fanouts.may_append();
}

inline bool client_session::admits_directly(const protocol::batch_item& item) {
  if (terms_.may != nullptr && !login_->is_permitted_in(with_.interest.rules_of_last()))
    return false;
  note_answer(item.subject, 1);
  return true;
}

[[gnu::noinline]] const char* client_session::take_item(publication& next, match_result& plan,
                                                        const char* line, instant now) {
  if (pedantic_ && (!plan.is_literal() || is_catalogue_)) return line;
  protocol::batch_item& item = next.item;
  match_ref current(plan);
  for (std::uint32_t left = item.count;; current = with_.interest.match(next.key())) {
    if (limiter_ != nullptr) item.count = limiter_->count_allowed(item);
    if (item.count == 0) return line;
    publish(next, *current, now);
    line += item.count * item.stride;
    left -= item.count;
    if (left == 0 || !may_read()) return line;
    item.count = left;
    item.body = line + item.stride - item.body_bytes;
  }
}

bool client_session::may_begin_message(const protocol::publish_op& op, instant now) {
  if (op.has_headers && !terms_.headers) {
    flow_.counts.headers_not_agreed.add();
    close_with({}, "message headers not supported", close_reason::protocol_violation, now);
    return false;
  }
  if (pedantic_ && !protocol::is_literal(op.subject))
    refuse_operation(flow_.counts.invalid_publish_subjects, "Invalid Publish Subject", now);
  return true;
}

bool client_session::is_reserved(std::string_view subject) const noexcept {
  if (!subject.starts_with('_') && !subject.starts_with('$')) return false;
  if (protocol::is_local_inbox(subject)) [[unlikely]]
    return !has_connection() || !stream::is_on_this_machine(*connection_);
  return is_gateway_reply(subject) ||
         (subject.starts_with(raft_prefix) && &account() != &flow_.tenants.system());
}

bool client_session::may_trace_to(std::string_view destination) const noexcept {
  if (destination.empty()) return true;
  return !is_reserved(destination) &&
         (terms_.may == nullptr || auth::may_publish(*terms_.may, destination));
}

publication client_session::begin_publishing(instant now) noexcept {
  publication next;
  next.from.here = this;
  next.from.account = &account();
  next.received = now;
  if (const wait_rule* const rule = pace()) follow_pace(next, *rule, now);
  return next;
}

inline void client_session::publish(publication& next, match_result& plan, instant now) {
  last_input_ = now;
  note_answer(next.item.subject, next.item.count);
  if (account().is_inspected) [[unlikely]]
    publish_inspected(next, plan, now);
  else
    publish_as_named(next, plan, now);
  on_fanout(next, now);
}

[[gnu::noinline]] void client_session::on_fanout(publication& next, instant now) {
  next.stored.reset();
  if (const wait_rule* const rule = pace()) follow_pace(next, *rule, now);
  if (with_.fanouts.holds(*this)) pause(pause_reason::fanout);
}

inline bool client_session::publish_as_named(publication& next, match_result& plan, instant now) {
  protocol::batch_item& item = next.item;
  if (!permits(next, now)) [[unlikely]] {
    item.count = 1;
    count_published(item, now);
    return false;
  }
  acknowledge(now);
  if (!with_.routed.empty() && publish_routed(next, now)) {
    // The response to another cluster has gone its own way.
  } else if (plan.crosses_accounts()) {
    publish_across(next, plan, now);
  } else if (!with_.fanouts.publish(next, plan, {}, now)) {
    note_if_unmatched(next, plan);
  }
  count_published(item, now);
  return true;
}

[[gnu::noinline]] bool client_session::publish_routed(publication& next, instant now) {
  // Its +OK may have closed the client as a slow consumer.
  return has_connection() && with_.rerouted.publish_with_prefix(
                                 next, [this] { return summary(); }, now);
}

void client_session::publish_checked(publication& next, const audience& those, instant now) {
  next.from = begin_publishing(now).from;
  next.received = now;
  note_answer(next.item.subject, 1);
  const match_ref plan = next.match(with_.interest);
  if (!with_.routed.empty() && publish_routed(next, now)) {
    // The response to another cluster has gone its own way.
  } else if (plan->crosses_accounts()) {
    if (!those.queues)
      publish_across(next, *plan, now);
    else if (has_connection())
      with_.bridge.publish_to(those, next, *plan, summary(), now);
  } else if (!with_.fanouts.publish(next, *plan, those, now)) {
    note_if_unmatched(next, *plan);
  }
  on_fanout(next, now);
  with_.output.end();
}

void client_session::publish_gathered(stored_handle whole, instant now) {
  publication next = begin_publishing(now);
  next.item = whole->item();
  next.stored = std::move(whole);
  if (flow_.rules.trace) trace_payload(*this, next, flow_.rules.traced_bytes_max);
  message_builder builder(flow_.messages);
  // nats-server closes a leaf connection for a message above `max_payload`.
  const bool may_grow = flow_.rules.leaf == nullptr || next.item.total_size < limits().max_payload;
  if (next.item.has_headers() && !handle_server_headers(next, builder, may_grow)) {
    flow_.counts.deliveries_no_memory.add();
    count_published(next.item, now);
    return acknowledge(now);
  }
  const auto request =
      next.item.has_headers() ? with_.traces.read_request(next, true) : std::nullopt;
  if (request && !may_trace_to(request->destination)) {
    refuse_reserved("to ", request->destination, now);
    count_published(next.item, now);
  } else if (!request || with_.traces.begin(next, *request, identity(), now)) {
    publish(next, *next.match(with_.interest), now);
    with_.output.end();
  } else {
    count_published(next.item, now);
    acknowledge(now);
  }
  if (request) with_.traces.settle(now);
}

[[gnu::noinline]] void client_session::publish_across(publication& next, match_result& plan,
                                                      instant now) {
  if (!has_connection()) return;  // its +OK has closed it as a slow consumer
  const session_summary self = summary();
  const bool asks_for_user =
      next.item.subject == user_info_subject && flow_.tenants.table().system();
  // The plan stays right for further messages if it has nothing but imports.
  const std::uint32_t count = plan.fan_out() == 0 ? next.item.count : 1;
  std::uint32_t done = 0;
  do {
    publication request = next.only(done);
    if (asks_for_user)
      answer_user_info(request, plan, now);
    else if (!with_.bridge.publish(request, plan, self, now) && !next.is_kept)
      note_if_unmatched(request, plan);
  } while (++done < count && may_read() && !with_.fanouts.holds(*this));
  next.item.count = done;
}

[[gnu::noinline]] void client_session::publish_inspected(publication& next, match_result& plan,
                                                         instant now) {
  protocol::batch_item& item = next.item;
  std::string_view subject = item.subject;
  if (request_observer* const observer = with_.taps.requests) [[unlikely]] {
    if (!item.reply.empty()) item.count = 1;
    flow_.batch.guard.call(observer)->on_published({id(), subject, item.reply, now}, item.count);
  }
  if (const protocol::subject_mapping* const mapping = mapping_for(account(), subject)) {
    if (mapping->is_random()) item.count = 1;
    subject = with_.mapper.apply(*mapping, subject);
  }
  if (subject == item.subject) {
    const bool is_tracked = account().tracks_latency && latency_tracker::is_tracked_reply(subject);
    if (publish_as_named(next, plan, now) && is_tracked)
      with_.latency.on_published(account(), item.subject, summary(), now);
    return;
  }
  if (next.from.trace != nullptr) next.from.trace->add_mapping(subject);
  if (std::optional<publication> mapped = with_.mapped.rename(next, subject, item.reply)) {
    publish_as_named(*mapped, *mapped->match(with_.interest), now);
    item.count = mapped->item.count;
    return;
  }
  if (!subject.empty()) flow_.counts.import_messages_lost.add();
  item.count = 1;
  count_published(item, now);
  acknowledge(now);
}

inline bool client_session::permits(publication& next, instant now) {
  const protocol::batch_item& item = next.item;
  if (is_reserved(item.subject) && !terms_.is_control)
    refuse_reserved("to ", item.subject, now);
  else if (terms_.may != nullptr && !login_->may_publish(next, now))
    refuse_subject(item.subject, now);
  else if (!item.reply.empty() && is_reserved_reply(item.reply))
    refuse_reserved("with Reply of ", item.reply, now);
  else
    return true;
  return false;
}

void client_session::count_published(const protocol::batch_item& item, instant now) noexcept {
  traffic_.in_msgs += item.count;
  traffic_.in_bytes += item.content_bytes();
  if (with_.traffic.is_sample_due()) [[unlikely]]
    sample_published(item, now);
}

}  // namespace wirebird::broker
