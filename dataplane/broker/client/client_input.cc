#include "dataplane/broker/client/client_input.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/client/client_trace.hh"
#include "dataplane/broker/login/quoted.hh"

#include <string>

namespace wirebird::broker {

[[gnu::flatten]] void client_session::on_bytes(slice_queue& unread, instant now) {
  const session_traffic before = traffic_;
  bool has_written = false;
  while (!unread.empty() && may_read() && with_.arrivals.admit(*this, unread.size(), now)) {
    const slice& piece = unread.front();
    std::string_view input = as_text(piece.bytes()).substr(0, admitted_bytes());
    if (caught_up_bytes_ > 0) input = input.substr(0, caught_up_bytes_);
    const std::size_t offered = input.size();
    flow_.flushes.forget_output();  // that of other workers' records confirms none of ours
    if (dialect_ != nullptr) [[unlikely]]
      dialect_->parse(piece, input);
    else
      input_.parse(*this, piece, input, now);
    has_written |= flow_.flushes.has_new_output();
    // The rest of this piece arrived before everything that the UNSUB waits for.
    const bool is_behind_unsubscribe =
        caught_up_bytes_ > 0 || barrier_.waits_for() == barrier_wait::unsubscribe;
    caught_up_bytes_ = is_behind_unsubscribe ? static_cast<std::uint32_t>(input.size()) : 0;
    consume_admitted(unread, offered - input.size());
  }
  end_read(before, has_written, unread.size(), now);
}

// Each case that on_bytes() and client_input::parse() treat apart is declined. Without `hot`, GCC
// takes the code behind so many tests for rare, and optimises it for size.
[[gnu::flatten, gnu::hot]] bool client_session::on_lone_input(byte_view bytes, instant now) {
  if (dialect_ != nullptr || caught_up_bytes_ > 0 || !may_read() || is_before_login() ||
      !input_.is_at_boundary() || flow_.gates.is_active() ||
      !with_.arrivals.admit_at_once(*this, bytes.size()))
    return false;
  const session_traffic before = traffic_;
  flow_.flushes.forget_output();
  if (!take_lone(as_text(bytes), now)) return false;
  use_admitted(bytes.size());
  end_read(before, flow_.flushes.has_new_output(), 0, now);
  return true;
}

inline void client_session::end_read(const session_traffic& before, bool has_written,
                                     std::size_t left_bytes, instant now) {
  // Quiet reads share the release of the next flush or commit, unless output can confirm their
  // records earlier. A paused client may get such output outside a read.
  if (with_.peers.has_unreleased() && (has_written || !may_read() || flow_.tasks.is_input_busy()))
    with_.peers.release();
  count_input_since(before, now);
  on_read(left_bytes, now);
}

void client_session::count_input_since(const session_traffic& before, instant now) {
  if (!terms_.is_control) {
    // A client changes its account only after a verdict, which comes between two reads.
    const std::uint64_t messages = traffic_.in_msgs - before.in_msgs;
    const std::uint64_t bytes = traffic_.in_bytes - before.in_bytes;
    flow_.counts.in_msgs.add(messages);
    flow_.counts.in_bytes.add(bytes);
    account().traffic.in_msgs += messages;
    account().traffic.in_bytes += bytes;
  }
  note_traffic();
  if (limiter_ != nullptr) [[unlikely]]
    limiter_->charge(now);
}

inline void client_input::parse(client_session& owner, const slice& piece, std::string_view& input,
                                instant now) {
  while (owner.may_read() && (!input.empty() || input_.has_line())) {
    if (input_.has_message()) {
      if (!gather(owner, piece, input, now)) return;
      continue;
    }
    if (owner.is_before_login() && !input.empty() && input_.parser().at_boundary() &&
        !owner.login_->may_begin(input.front(), now))
      return;
    if (owner.limiter_ != nullptr && input_.parser().at_boundary() &&
        !owner.limiter_->admits(input, now)) [[unlikely]]
      return;
    if (input_.is_at_boundary()) {
      if (owner.flow_.gates.is_active() && !owner.batch_passes_gates(input, now)) [[unlikely]]
        return;
      if (owner.take_batch(input, now)) continue;
    }
    if (!take_event(owner, input_.next(owner, input), now)) return;
  }
}

[[gnu::noinline]] bool client_input::take_event(client_session& owner, protocol::event found,
                                                instant now) {
  const protocol::parser& parser = input_.parser();
  if (owner.flow_.rules.trace) [[unlikely]]
    trace_input(owner, parser, found);
  if (owner.is_catalogue_ && !owner.admits_as_catalogue(found, parser, now)) [[unlikely]]
    return false;
  switch (found) {
    case protocol::event::need_more: return false;
    case protocol::event::need_line_buffer:
      if (input_.lend_line_buffer(owner, now)) break;
      owner.pause_for_memory(now);
      return false;
    case protocol::event::connect: owner.on_connect(parser.json().json, now); break;
    case protocol::event::info: owner.on_info(parser.json().json, now); break;
    case protocol::event::publish: begin_message(owner, now); break;
    case protocol::event::subscribe: {
      const std::size_t work = table_work_of(parser.subscribe().subject);
      owner.on_subscribe(parser.subscribe(), now);
      owner.yield_if_late(work, owner.upkeep_);
      break;
    }
    case protocol::event::unsubscribe: owner.on_unsubscribe(parser.unsubscribe(), now); break;
    case protocol::event::ping: owner.on_ping(now); break;
    case protocol::event::pong: owner.keepalive_.on_pong(now); break;
    case protocol::event::ok: break;
    case protocol::event::err: owner.on_client_error(parser.err().text, now); break;
    case protocol::event::message:  // a client's parser never finds one
    case protocol::event::payload:  // gather() takes these
    case protocol::event::error: fail(owner, parser.error(), now); break;
  }
  return true;
}

void client_input::begin_message(client_session& owner, instant now) {
  const protocol::publish_op& op = input_.parser().publish();
  if (owner.may_begin_message(op, now)) input_.begin_message(owner, op);
}

[[gnu::noinline]] bool client_input::gather(client_session& owner, const slice& piece,
                                            std::string_view& input, instant now) {
  using gathered = gathering_parser<protocol::parser>::gathered;
  if (owner.flow_.gates.is_active() && !input.empty()) [[unlikely]] {
    const stored_message& message = input_.partial().message();
    constexpr std::size_t line_end_bytes = 2;
    const bool is_complete =
        message.missing() == 0 || input.size() >= message.missing() + line_end_bytes;
    if (!owner.passes_gates(message.subject(), message.total_size(), is_complete, now))
      return false;
  }
  switch (input_.gather(owner, piece, input, now)) {
    case gathered::nothing: return false;
    case gathered::no_memory: owner.pause_for_memory(now); return false;
    case gathered::part: return true;
    case gathered::error: fail(owner, input_.parser().error(), now); return true;
    case gathered::whole: break;
  }
  owner.publish_gathered(input_.finish(owner), now);
  return true;
}

namespace {

bool has_token_logins(const options& rules) noexcept {
  return rules.login.verdict_timeout != duration::zero();
}

}  // namespace

void client_input::fail(client_session& owner, protocol::protocol_error error, instant now) {
  counters& counts = owner.flow_.counts;
  close_reason reason = close_reason::protocol_violation;
  const std::string_view text = protocol::error_line(error);
  std::string log_text(text.empty() ? "malformed arguments" : text_of_error(text));
  switch (error) {
    case protocol::protocol_error::control_line_exceeded:
      counts.control_line_too_long.add();
      // Before a login by token, it is the token that makes the line long.
      if (owner.is_before_login() && has_token_logins(owner.flow_.rules))
        return owner.refuse_login(now, "User JWT too large: CONNECT exceeds max_control_line");
      reason = close_reason::maximum_control_line_exceeded;
      break;
    case protocol::protocol_error::payload_exceeded:
      counts.payload_too_large.add();
      reason = close_reason::maximum_payload_exceeded;
      log_text =
          "maximum payload exceeded: " + std::to_string(input_.parser().publish().total_size) +
          " vs " + std::to_string(input_.parser().enforced().max_payload);
      break;
    case protocol::protocol_error::malformed_arguments: counts.malformed_arguments.add(); break;
    default: counts.unknown_operations.add(); break;
  }
  owner.close_with(text, log_text, reason, now);
}

}  // namespace wirebird::broker
