#include "dataplane/broker/link/link_input.hh"

#include "dataplane/broker/fanout/fanout_direct.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/link/links.hh"
#include "dataplane/broker/message/oversized_reply.hh"
#include "dataplane/broker/message/scan_window.hh"
#include "dataplane/broker/message/special_headers.hh"
#include "protocol/batch_scanner.hh"

namespace wirebird::broker {

void link_input::parse(link_session& owner, const slice& piece, std::string_view& input,
                       instant now) {
  while (owner.may_read()) {
    if (input_.has_message()) {
      if (!gather(owner, piece, input, now)) return;
      continue;
    }
    if (!input.empty() && input_.parser().at_boundary() && !owner.may_begin(input.front(), now))
      return;
    if (input_.is_at_boundary() && take_batch(owner, input, now)) continue;
    if (input_.has_line() && !extend_line(owner, input, now)) return owner.pause_for_memory(now);
    if (!take_event(owner, input_.next(owner, input), now)) return;
  }
}

[[gnu::flatten]] bool link_input::take_batch(link_session& owner, std::string_view& input,
                                             instant now) {
  if (!owner.is_registered()) return false;
  const std::string_view front = input.substr(0, arena::block_bytes_max);
  const protocol::batch_scanner scanner(front.data() + front.size(), batch_limits_,
                                        owner.with_.fanouts.item_bytes_max());
  const bool is_leaf = input_.parser().is_leaf();
  publication next = owner.begin_publishing(now);
  next.from.is_busy = owner.flow_.tasks.is_input_busy();
  protocol::batch_item& item = next.item;
  protocol::link_arguments named;
  const char* at = front.data();
  subscriptions& interest = owner.with_.interest;
  fanout& fanouts = owner.with_.fanouts;
  bool is_direct = owner.terms().link == link_class::route && fanouts.may_append();
  protocol::link_arguments first;
  std::uint64_t tally = 0;
  // A request takes the general path if it has to be noted, which is about once a second.
  bool is_request_due = owner.output_form().is_request_due(now);
  const auto scan = [&](const char* line, protocol::batch_item& out, std::uint64_t& hash,
                        std::string_view* groups) {
    if (!scanner.scan_link(line, is_leaf, out, named)) return false;
    if (next.from.account == nullptr) [[unlikely]] {
      next.from.account = owner.find_account(named.account);
      if (next.from.account == nullptr) return false;
      owner.set_origin(named.origin);
      if (owner.source_.has_note()) is_direct = false;
      first = named;
    }
    hash = interest.hash()(out.subject, next.from.account->id);
    *groups = named.queues;
    return named.account.data() == first.account.data() && named.origin == first.origin &&
           !(out.has_headers() && asks_for_trace(out.headers(), *next.from.account));
  };
  scan_window ahead(interest.cache());
  std::string_view queues;
  while (ahead.next(at, scan, next, &queues)) {
    const bool is_ordinary =
        is_direct && item.count == 1 && !item.is_large() &&
        (item.reply.empty() || (!is_request_due && !may_be_reply_of_server(item.reply)));
    match_result* const plan = is_ordinary ? &interest.plan_for(next.key()) : nullptr;
    if (is_ordinary && plan->is_direct()) [[likely]] {
      at += item.stride;
      tally += outlet::tally_of(1, item.total_size);
      owner.with_.traffic.on_link_message(item, next.from.account->id, now);
      if (fanouts.append<true>(next, *plan, queues, now)) [[likely]]
        continue;
      if (ends_with_trail(queues)) owner.publish_search(next, queues, now);
      next.stored.reset();
      if (fanouts.holds(owner)) owner.pause(pause_reason::fanout);
    } else {
      at = take_item(owner, next, queues, at, now);
      is_request_due = owner.output_form().is_request_due(now);
    }
    if (!owner.may_read()) break;
  }
  if (at == front.data()) return false;
  owner.last_input_ = now;
  owner.count_input(*next.from.account, tally >> 32U, tally & UINT32_MAX);
  owner.with_.output.end();
  input.remove_prefix(static_cast<std::size_t>(at - front.data()));
  return true;
}

[[gnu::noinline]] const char* link_input::take_item(link_session& owner, publication& next,
                                                    std::string_view queues, const char* line,
                                                    instant now) {
  protocol::batch_item& item = next.item;
  for (std::uint32_t left = item.count;;) {
    owner.publish(next, queues, now);
    next.from.names_subject = next.from.needs_checks = false;
    next.stored.reset();
    line += item.count * item.stride;
    left -= item.count;
    if (left == 0 || !owner.may_read()) return line;
    item.count = left;
    item.body = line + item.stride - item.body_bytes;
  }
}

bool link_input::take_event(link_session& owner, protocol::route_event found, instant now) {
  const protocol::route_parser& parser = input_.parser();
  switch (found) {
    case protocol::route_event::need_more: return false;
    case protocol::route_event::need_line_buffer:
      if (input_.lend_line_buffer(owner, now)) break;
      owner.pause_for_memory(now);
      return false;
    case protocol::route_event::connect:
      owner.recovery_.on_greeting(parser.json());
      owner.on_connect(parser.json(), now);
      break;
    case protocol::route_event::info:
      owner.recovery_.on_greeting(parser.json());
      if (!owner.recovery_.take_request(parser.json(), now)) owner.on_info(parser.json(), now);
      break;
    case protocol::route_event::subscribe: owner.take_subscribe(parser.subscribe(), now); break;
    case protocol::route_event::unsubscribe: owner.on_unsubscribe(parser.unsubscribe(), now); break;
    case protocol::route_event::message:
      begin_message(owner, now);
      release_long_line(owner);
      break;
    case protocol::route_event::payload: skip_payload(owner, now); break;
    case protocol::route_event::ping: owner.on_ping(now); break;
    case protocol::route_event::pong: owner.on_pong(now); break;
    case protocol::route_event::flow: owner.on_flow(parser.flow(), now); break;
    case protocol::route_event::ok:
    case protocol::route_event::account: break;
    case protocol::route_event::err: owner.on_peer_error(parser.err().text, now); break;
    case protocol::route_event::error: owner.on_protocol_error(parser.error(), now); break;
  }
  return true;
}

bool link_input::extend_line(link_session& owner, std::string_view input, instant now) {
  if (!owner.is_registered() || !parser().needs_long_line(input)) return true;
  if (owner.flow().memory_use.lines_are_full(owner.terms().account)) return false;
  long_line_ = std::make_unique_for_overwrite<char[]>(protocol::long_line_bytes);
  owner.flow().inputs.on_line(owner, protocol::long_line_bytes, now);
  parser().lend_long_line(long_line_.get());
  return true;
}

void link_input::release_long_line(publisher& owner) noexcept {
  if (long_line_ == nullptr) return;
  long_line_.reset();
  // The first buffer of the line is still lent, so the input stays partial.
  owner.flow().inputs.on_whole_line(owner, owner.terms().account, protocol::long_line_bytes, true);
}

void link_input::begin_message(link_session& owner, instant now) {
  const protocol::route_message_op& op = input_.parser().message();
  account_ = owner.may_begin_message(op, now) ? owner.find_account(op.account) : nullptr;
  if (account_ == nullptr) return;
  queues_.assign(op.queues);
  if (op.total_size <= owner.links_.limits().max_payload)
    return input_.begin_message(owner, op.as_published());
  // A peer with more memory may send such a reply, which must not close the link.
  owner.flow_.counts.deliveries_no_memory.add();
  if (op.reply.empty() && op.header_size < oversized_reply_bytes_min)
    oversized_ = std::make_unique<oversized_message>(
        oversized_message{std::string(op.subject), op.header_size, {}});
}

[[gnu::noinline]] void link_input::skip_payload(link_session& owner, instant now) {
  if (oversized_ == nullptr) return;
  std::string& front = oversized_->front;
  front.append(parser().payload().substr(0, oversized_reply_bytes_min - front.size()));
  if (!parser().payload_complete()) return;
  const std::unique_ptr<oversized_message> skipped = std::move(oversized_);
  const std::string text = oversized_reply_error(front.erase(0, skipped->header_bytes),
                                                 "the memory of a server on its way");
  if (text.empty()) return;
  message_builder builder(owner.flow_.messages);
  std::optional<publication> error = builder.make(skipped->subject, text);
  if (!error) return;
  error->from = owner.begin_publishing(now).from;
  error->from.account = account_;
  error->received = now;
  error->hash_subject(owner.with_.interest);
  owner.publish_gathered(*error, queues_, now);
  owner.with_.output.end();
}

bool link_input::gather(link_session& owner, const slice& piece, std::string_view& input,
                        instant now) {
  using gathered = gathering_parser<protocol::route_parser>::gathered;
  switch (input_.gather(owner, piece, input, now)) {
    case gathered::nothing: return false;
    case gathered::no_memory: owner.pause_for_memory(now); return false;
    case gathered::part: return true;
    case gathered::error: owner.on_protocol_error(input_.parser().error(), now); return true;
    case gathered::whole: break;
  }
  publication complete = owner.begin_publishing(now);
  complete.stored = input_.finish(owner);
  complete.item = complete.stored->item();
  complete.from.account = account_;
  complete.hash_subject(owner.with_.interest);
  owner.publish_gathered(complete, queues_, now);
  if (queues_.size() > arena::block_bytes_max) std::string().swap(queues_);
  owner.with_.output.end();
  return true;
}

}  // namespace wirebird::broker
