#include "dataplane/tcp/connection.hh"

namespace wirebird::tcp {

void connection::send_owed(instant now) {
  const stream::work_class own = class_at(now);
  if (own >= stream::work_class::transition && !env_.tasks.has_time())
    return env_.tasks.wake(send_task_, own);
  if (!emit(now)) env_.tasks.defer(send_task_, stream::work_class::send);
}

void connection::send_step(instant now) {
  if (env_.out.room() == 0) return env_.blocked.push_back(send_task_);
  if (output().size() >= stream::policy::large_output_bytes) env_.tasks.mark_urgent();
  // A sender that has filled the port lines up behind those that it has blocked.
  if (emit(now))
    env_.wake_blocked();
  else if (env_.out.room() == 0)
    env_.blocked.push_back(send_task_);
  else
    env_.tasks.defer(send_task_, stream::work_class::send);
}

[[gnu::noinline, gnu::flatten]] bool connection::emit(instant now) {
  send_task_.dequeue();
  if (is_over()) return true;
  env_.charge_send();
  if (sending_.is_on_short_path()) {
    if (sending_.has_sent_all()) return emit_acks(now);
    if (sending_.may_send_single() && !receiving_.has_gap())
      return emit_single(now) && emit_acks(now);
  }
  return emit_any(now);
}

bool connection::emit_single(instant now) {
  const send_variables& sent = sending_.numbers();
  segment out = header(sent.nxt, flag::ack | flag::psh, now);
  const auto in_flight = static_cast<std::uint32_t>(sent.nxt - sent.una);
  const std::uint32_t size = static_cast<std::uint32_t>(output().size()) - in_flight;
  const std::uint64_t position = output().begin_position() + in_flight;
  if (!env_.out.send(tuple, cache_, out, {output(), position, size, size}, now)) return false;
  timers_.cancel_delayed_ack();
  receiving_.on_ack_sent(false);
  sending_.on_single_sent(now);
  is_flush_sent_ = true;
  if (in_flight == 0)
    restart_retransmission(now);
  else
    watch_tail();
  return true;
}

[[gnu::noinline, gnu::flatten]] bool connection::emit_any(instant now) {
  sending_.leave_short_path();
  const auto emit_all = [&] {
    return (receiving_.has_gap() ? emit_text_beside_gap(now) : emit_text<false>(now)) &&
           emit_acks(now);
  };
  const bool all = sending_.is_open() ? emit_all() : emit_syn(now);
  settle_timers(now);
  return all;
}

[[gnu::noinline]] bool connection::emit_syn(instant now) {
  if (!sending_.owes_syn()) return emit_acks(now);
  const bool answer = state_ == state::syn_received;
  if (!answer && sending_.numbers().nxt != agreed_.iss) agreed_.ecn_withdrawn = true;
  segment syn =
      write_syn(agreed_, tuple, env_.out, answer, receive_credit::first_window(env_.settings), now);
  // A SYN-ACK may answer a forged source, so only our own SYN protects its neighbour.
  const bool is_sent =
      answer ? env_.out.send(tuple, syn, now) : env_.out.send(tuple, cache_, syn, now);
  if (!is_sent) return false;
  sending_.on_syn_sent(now);
  return true;
}

// Not inlined, because gaps are rare.
[[gnu::noinline]] bool connection::emit_text_beside_gap(instant now) {
  return emit_text<true>(now);
}

template <bool HasSackBlocks>
bool connection::emit_text(instant now) {
  auto from = sender::stage::repair;
  while (const auto next = sending_.next(from, now)) {
    std::uint8_t flags = ack_flags_;
    if (next->is_last && next->size > 0) flags |= flag::psh;
    if (next->fin) flags |= flag::fin;
    segment out = header(next->at, flags, now);
    if (agreed_.ecn) sending_.mark_for_ecn(*next, out);
    if constexpr (HasSackBlocks) add_sack_blocks(out, next->size);
    const emitter::text text{output(), next->position, next->size, sending_.numbers().mss};
    if (!env_.out.send(tuple, cache_, out, text, now)) return false;
    if (out.has(flag::cwr)) sending_.on_cwr_sent();
    // A peer may discard a probe of its closed window together with the ACK in that probe.
    if (next->what != sender::stage::probe || sending_.numbers().wnd > 0) {
      timers_.cancel_delayed_ack();
      receiving_.on_ack_sent(false);
    }
    if (sending_.on_sent(*next, now)) timers_.stop();
    if (next->what == sender::stage::text && next->is_last) {
      sending_.on_all_sent();
      is_flush_sent_ = true;
      break;
    }
  }
  return true;
}

// RFC 2018 4. A full segment has no room for them, but each segment behind the gap also gets a bare
// ACK.
void connection::add_sack_blocks(segment& out, std::uint32_t size) noexcept {
  const std::uint32_t mss = sending_.numbers().mss;
  if (!agreed_.sack_permitted || size + sack_option_bytes(1) > mss) return;
  std::uint32_t count = segment::sack_blocks_max;
  while (size + sack_option_bytes(count) > mss) --count;
  out.sack_count = receiving_.blocks_behind_gap(std::span(out.sack).first(count));
}

segment connection::header(sequence at, std::uint8_t flags, instant now) noexcept {
  segment out;
  out.seq = at;
  out.ack = receiving_.next();
  out.flags = flags;
  out.window = receiving_.advertise(sending_.numbers().mss);
  if (agreed_.stamps)
    out.stamps = timestamps{timestamp_at(agreed_.ts_offset, now), agreed_.ts_recent};
  return out;
}

bool connection::emit_acks(instant now) {
  while (receiving_.owes_duplicates())
    if (!emit_ack(now)) return false;
  if (keepalive_owed_ && !emit_keepalive(now)) return false;
  return !receiving_.owes_ack() || emit_ack(now);
}

// A number that the peer has acknowledged makes it say where it is (RFC 1122 4.2.3.6).
[[gnu::noinline]] bool connection::emit_keepalive(instant now) {
  segment probe = header(sending_.numbers().una - 1, flag::ack, now);
  if (!env_.out.send(tuple, cache_, probe, now)) return false;
  (keepalives_ > 0 ? env_.counts.keepalives : env_.counts.round_trip_probes).add();
  keepalive_owed_ = false;
  return true;
}

[[gnu::noinline, gnu::flatten]] bool connection::emit_ack(instant now) {
  segment out = header(sending_.numbers().acceptable(), ack_flags_, now);
  constexpr std::uint8_t blocks_max = segment::sack_blocks_max;
  constexpr std::uint8_t beside_stamps_max = blocks_max - 1;
  const std::uint8_t room = agreed_.stamps ? beside_stamps_max : blocks_max;
  if (agreed_.sack_permitted)
    out.sack_count = receiving_.sack_blocks(std::span(out.sack).first(room));
  if (!env_.out.send(tuple, cache_, out, now)) return false;
  timers_.cancel_delayed_ack();
  receiving_.on_ack_sent(true);
  return true;
}

}  // namespace wirebird::tcp
