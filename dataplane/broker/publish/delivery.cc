// The messages of a run one by one, to subscribers that need a check for each message.
#include "dataplane/broker/publish/delivery.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/flow/held_messages.hh"
#include "dataplane/broker/flow/output_trace.hh"
#include "dataplane/broker/flow/reply_permits.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// It is out of line so that other messages do not pay for the registers of its search.
[[gnu::noinline]] void restore_stored_subject(protocol::message_op& line) noexcept {
  const protocol::delivered_names names = protocol::split_ack_reply(line.reply);
  line.subject = names.subject;
  line.reply = names.reply;
}

/// requires: the subscription is marked as filtered.
bool may_receive(const subscriber& target, std::string_view subject, const subscription& by) {
  const auth::permissions* const rules = target.terms().may;
  const std::string_view queue = by.group == nullptr ? std::string_view() : by.group->text();
  return rules == nullptr || auth::may_deliver(*rules, subject, queue);
}

}  // namespace

bool publication::store(flow_state& shared) {
  if (stored) return true;
  if (shared.memory_use.output_is_full() && !shared.memory_use.may_use_spare(run.text_bytes()))
    return false;
  stored_handle made = shared.messages.take();
  if (!made->copy(run, shared.memory)) return false;
  run = made->run();
  stored = std::move(made);
  return true;
}

message_set delivery::to_each(std::span<subscription* const> targets) {
  message_set taken = 0;
  tally written;
  const auto add = [&written](const tally& more) {
    written.messages += more.messages;
    written.bytes += more.bytes;
  };
  for (subscription* const one : targets) taken |= to(*one, 0, message_.run.size(), add);
  count(written);
  return taken;
}

// Callers are flattened. A copy of this path in each of them would take minutes to compile.
[[gnu::noinline]] message_set delivery::deliver_singly(subscription& by, std::size_t begin,
                                                       std::size_t end) {
  written_to_ = nullptr;  // what follows may write to it, or close it
  if (by.retired) return 0;
  if (message_.from.trace != nullptr) return deliver_traced(by);
  if (by.is_shadow) return deliver_imported(by, begin, end);
  return deliver_checked(by, message_.run.subject(), begin, end);
}

message_set delivery::deliver_imported(const subscription& shadow, std::size_t begin,
                                       std::size_t end) {
  if (message_.from.is_imported) return 0;
  const protocol::publish_run& run = message_.run;
  const shadow_source source = source_of(shadow);
  subscription& by = *source.original;
  const std::string_view subject =
      source.rule->to_importer.apply(run.subject(), state_.subject_buffer);
  if (subject.empty()) {
    state_.counts.import_messages_lost.add(end - begin);
    return 0;
  }
  const std::string_view verb = run.has_headers() ? "HMSG " : "MSG ";
  const std::string_view sid = by.sid();
  const std::size_t front = verb.size() + subject.size() + sid.size() + 2;
  const std::size_t bytes =
      run.text_bytes(begin, end) + (end - begin) * front - (end - begin) * run[0].tail;
  if (!takes_all_alike(by, bytes)) return deliver_checked(by, subject, begin, end);
  const std::size_t done =
      write_run(by.owner->output(), run, begin, end, front, bytes, [&](char* at) {
        for (const std::string_view part : {verb, subject, {" "}, sid, {" "}})
          at = protocol::copy_short(at, part.data(), part.size());
        return at;
      });
  const tally written{done - begin, run.total_size(begin, done)};
  on_taken(by, written.messages, written.bytes);
  count(written);
  if (message_.from.is_watched) by.owner->show_pace(message_.from, now_);
  const message_set taken = first_messages(done) & ~first_messages(begin);
  return done == end ? taken : taken | deliver_checked(by, subject, done, end);
}

bool delivery::is_denied(const subscription& by, std::string_view subject,
                         const run_message& next) const {
  return by.filtered && !may_receive(*by.owner, line_of(by, subject, next).subject, by);
}

message_set delivery::deliver_checked(subscription& by, std::string_view subject, std::size_t begin,
                                      std::size_t end) {
  subscriber& target = *by.owner;
  if (&target == message_.from.here && !target.terms().echo) return 0;
  if (is_denied(by, subject, message_.run[begin])) {
    if (target.is_open()) state_.counts.deliveries_refused.add(end - begin);
    return 0;
  }
  message_set taken = 0;
  // One of the messages may close the subscriber.
  for (std::size_t i = begin; i < end && target.is_open() && !by.retired; ++i)
    if (deliver_one(by, subject, message_.run[i])) taken |= message_set{1} << i;
  return taken;
}

bool delivery::deliver_one(subscription& by, std::string_view subject, const run_message& next) {
  subscriber& target = *by.owner;
  const protocol::message_op line = line_of(by, subject, next);
  const bool is_written =
      !(target.has_policy() && target.is_behind()) && make_room_and_write(target, line, next);
  if (is_written) {
    on_taken(by, 1, line.total_size);
    count({1, line.total_size});
  } else if (target.has_policy()) {
    hold(by, line, next);
  } else {
    target.on_delivery_failed(now_);
    return false;
  }
  if (state_.rules.trace) [[unlikely]] {
    std::string text(protocol::size_of(line), ' ');
    protocol::write(text.data(), line);
    trace_delivery(target, text);
  }
  permit_reply(target, line.reply);
  if (const char* const reply = message_.run.text() + next.tail; line.reply.data() != reply)
    state_.routed.remember(target.id(), {reply, protocol::routed_prefix_bytes + line.reply.size()},
                           now_);
  if (target.lags()) [[unlikely]]
    target.throttle_publisher(message_.from, now_);
  if (message_.from.is_watched) [[unlikely]]
    target.show_pace(message_.from, now_);
  const bool is_last = by.max != 0 && by.delivered >= by.max;
  if (is_last && !by.retired) target.retire(by);
  return true;
}

void delivery::hold(subscription& by, const protocol::message_op& line, const run_message& next) {
  const std::uint32_t from = next.payload() + next.total_size - line.total_size;
  ++by.delivered;
  if (message_.run.is_large() && message_.store(state_))
    by.owner->hold_message({line, {}, &message_.stored, from}, now_);
  else
    by.owner->hold_message({line, {message_.run.text() + from, next.end() - from}}, now_);
}

/// A message that asks for a reply may be what permits the subscriber to publish that reply.
void delivery::permit_reply(const subscriber& target, std::string_view reply) {
  reply_permits* const permits = target.terms().replies;
  if (permits == nullptr || reply.empty()) return;
  const account_state& payer = *target.terms().account;
  const bool may_grow =
      state_.heap.may_take(state_.tenants.charged_heap_bytes(payer), permits->bytes());
  if (!permits->grant(reply, now_, may_grow)) state_.counts.reply_permissions_dropped.add();
  permits->charge_to(payer.record);
}

bool delivery::make_room_and_write(subscriber& target, const protocol::message_op& line,
                                   const run_message& next) {
  if (!state_.memory_use.output_is_full() && write_one(target.output(), line, next)) return true;
  const bool has_room = state_.eviction.make_room(now_);
  if (!target.is_open()) return false;
  // Without room, a message may still fit into the last block of this subscriber, and one that
  // keeps up needs little.
  stream::send_queue& out = target.output();
  const std::size_t size = front_bytes(line.sid) + (shares_ ? 0 : next.tail_bytes);
  return (has_room || size <= out.open_bytes() ||
          state_.memory_use.may_use_spare(out.pinned_bytes() + size)) &&
         write_one(out, line, next);
}

protocol::message_op delivery::line_of(const subscription& by, std::string_view subject,
                                       const run_message& next) const noexcept {
  protocol::message_op line;
  line.subject = subject;
  line.sid = by.sid();
  line.reply = protocol::bare_reply({message_.run.text() + next.tail, next.reply_bytes});
  if (message_.from.names_subject) restore_stored_subject(line);
  line.has_headers = message_.run.has_headers() && by.owner->terms().headers;
  line.header_size = next.header_size;
  line.total_size = next.total_size - (line.has_headers ? 0 : next.header_size);
  return line;
}

bool delivery::write_one(stream::send_queue& out, const protocol::message_op& line,
                         const run_message& next) {
  const bool keeps_tail = line.subject.data() == message_.run.subject().data() &&
                          line.reply.size() == next.reply_bytes &&
                          line.has_headers == message_.run.has_headers();
  const std::size_t front = keeps_tail ? front_bytes(line.sid) : protocol::size_of(line);
  const std::uint32_t from =
      keeps_tail ? next.tail : next.payload() + next.total_size - line.total_size;
  const std::uint32_t copied = shares_ ? 0 : next.end() - from;
  if (front + copied > arena::block_bytes_max) {
    // Only a single message can be appended by reference.
    if (shares_ || message_.run.size() > 1 || !message_.store(state_)) return false;
    shares_ = true;
    copies_tails_ = false;
    return write_one(out, line, next);
  }
  const auto size = static_cast<std::uint32_t>(front + copied);
  const mutable_bytes room = out.reserve(size);
  if (room.empty()) return false;
  char* at = reinterpret_cast<char*>(room.data());
  at = keeps_tail ? write_front(at, line.sid) : protocol::write(at, line);
  if (copied > 0) std::memcpy(at, message_.run.text() + from, copied);
  out.commit(size);
  if (shares_) message_.stored->refer_to(out, from);
  return true;
}

}  // namespace wirebird::broker
