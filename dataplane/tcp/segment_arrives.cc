#include "dataplane/tcp/connection.hh"
#include "dataplane/tcp/limits.hh"

#include <utility>

// RFC 9293 3.10.7, in its order, with the checks of RFC 5961 and RFC 7323 where they belong. Each
// step returns false when the segment needs no further look.
namespace wirebird::tcp {

bool connection::on_plain_segment(const segment& arrived, frame& packet, std::uint32_t payload_at,
                                  instant now) {
  if (!sending_.is_on_short_path() || !is_expected(arrived) || !sending_.is_plain_ack(arrived) ||
      (arrived.payload_bytes > 0 && !can_take_next(arrived, packet)))
    return false;
  take_plain_ack(arrived, now);
  if (arrived.payload_bytes > 0) take_next(arrived, packet, payload_at, now);
  if (receiving_.owes_ack()) owe_output();
  return true;
}

void connection::take_plain_ack(const segment& arrived, instant now) noexcept {
  note_peer(arrived, now);
  if (!sending_.on_plain_ack(arrived, now)) {
    if (arrived.payload_bytes == 0) on_bare_ack(now);
    return;
  }
  progress_ = true;
  become_ready();
  if (!output().empty()) {
    watch_tail();
    return restart_retransmission(now);
  }
  timers_.check_losses(never);
  if (!uses_keepalive_) return timers_.stop();
  const duration idle = env_.settings.keepalive_idle;
  timers_.arm(timers::kind::keepalive, now + idle);
  set_alarm(now + idle);
}

bool connection::can_take_next(const segment& arrived, const frame& packet) const noexcept {
  return packet.attached_bytes() == 0 && receiving_.is_ready_for(arrived.payload_bytes);
}

void connection::take_next(const segment& arrived, frame& packet, std::uint32_t payload_at,
                           instant now) {
  slice payload = std::move(packet).into_slice();
  payload.remove_prefix(payload_at);
  payload.truncate(arrived.payload_bytes);
  become_ready();
  if (receiving_.take_next(std::move(payload)) != receiver::taken::lone_text) return;
  timers_.delay_ack(now + limits::delayed_ack);
  set_alarm(now + limits::delayed_ack);
}

void connection::take_expected_text(const segment& arrived, frame&& packet, instant now) {
  if (arrived.payload_bytes == 0) return;
  if (can_take_next(arrived, packet))
    take_next(arrived, packet, arrived.header_bytes, now);
  else if (take_text(arrived, std::move(packet), now))
    check_fin(now);
}

[[gnu::noinline, gnu::flatten]] void connection::on_segment(const segment& arrived, frame&& packet,
                                                            instant now) {
  if (!sending_.is_on_short_path() || !is_expected(arrived) || !sending_.is_plain_ack(arrived))
    return on_any_segment(arrived, std::move(packet), now);
  take_plain_ack(arrived, now);
  take_expected_text(arrived, std::move(packet), now);
  if (is_over()) return;
  if (receiving_.owes_ack()) owe_output();
  if (const instant next = timers_.next_deadline(); next != never) set_alarm(next);
}

[[gnu::flatten, gnu::noinline]] void connection::on_any_segment(const segment& arrived,
                                                                frame&& packet, instant now) {
  sending_.leave_short_path();
  if (is_expected(arrived)) {
    if (take_ack(arrived, now)) take_expected_text(arrived, std::move(packet), now);
  } else if (state_ == state::syn_sent) {
    arrives_in_syn_sent(arrived, now);
  } else if (!is_over() && check_stamps(arrived, now) && check_sequence(arrived, now) &&
             check_reset(arrived, now) && check_syn(arrived, now) && check_ack(arrived, now) &&
             take_text(arrived, std::move(packet), now)) {
    check_fin(now);
  }
  if (is_over()) return;
  if (receiving_.owes_ack() || (sending_.is_open() && sending_.has_work() && !is_gathering()))
    owe_output();
  settle_timers(now);
  if (state_ == state::established) sending_.try_short_path();
}

// While more input waits, the handler gathers output for a later flush. If each ACK released that
// output, it would leave in small packets, which bring still more ACKs.
bool connection::is_gathering() const noexcept {
  return is_flush_sent_ && state_ == state::established && !sending_.has_lost() &&
         env_.tasks.has(stream::work_class::input);
}

// Header prediction (RFC 7323 5.6): the next segment of an established connection, which would
// pass every check.
bool connection::is_expected(const segment& arrived) const noexcept {
  const send_variables& sent = sending_.numbers();
  return state_ == state::established && (arrived.flags & ~(flag::psh | flag::ece)) == flag::ack &&
         arrived.seq == receiving_.next() && arrived.ack >= sent.una && arrived.ack <= sent.nxt &&
         (!agreed_.stamps ||
          (arrived.stamps && sequence{arrived.stamps->value} >= sequence{agreed_.ts_recent}));
}

// 3.10.7.3
[[gnu::noinline]] void connection::arrives_in_syn_sent(const segment& arrived, instant now) {
  const bool acks = arrived.has(flag::ack);
  // Our SYN may still wait for room in the port.
  if (acks && (arrived.ack != agreed_.iss + 1 || arrived.ack > sending_.numbers().nxt)) {
    env_.counts.bad_ack.add();
    env_.out.refuse(tuple, arrived, now);
    return;
  }
  if (arrived.has(flag::rst)) {
    if (!acks) return;
    env_.counts.resets_in.add();
    end(stream::end_reason::peer_reset);
    return;
  }
  if (!arrived.has(flag::syn)) return;
  read_syn(arrived, tuple, env_.out, agreed_);
  sending_.on_peer_syn(arrived);
  receiving_.start();
  stamped_at_ = now;
  if (acks) {
    sending_.on_syn_acknowledged(arrived, now);
    renew_credit(now);
    silent_since_ = never;
    timers_.stop();
    set_state(state::established);
    env_.counts.connected.add();
    progress_ = true;
    become_ready();
    receiving_.owe_ack();
  } else {
    // Simultaneous open: our SYN goes out again, now with an ACK.
    set_state(state::syn_received);
    owe_output();
  }
}

// RFC 7323 5.3: PAWS. A SYN goes on to check_syn(): it may be from another host that was given this
// peer's address and port, whose clock is another and which may use no timestamps. Middleboxes take
// timestamps away once the connection stands: such segments count, as with Linux (3.2 says SHOULD
// drop).
bool connection::check_stamps(const segment& arrived, instant now) {
  if (!agreed_.stamps || arrived.has(flag::rst) || arrived.has(flag::syn)) return true;
  if (!arrived.stamps) {
    env_.counts.timestamps_missing.add();
    return true;
  }
  const sequence recent{agreed_.ts_recent};
  const sequence stamp{arrived.stamps->value};
  if (stamp < recent && now - stamped_at_ < limits::timestamp_idle_max) {
    env_.counts.paws_dropped.add();
    // Mostly text that was late, and repeated meanwhile.
    if (receiving_.is_repetition(arrived))
      receiving_.on_repetition(arrived);
    else
      challenge(now);
    return false;
  }
  return true;
}

// First: the segment touches the window.
bool connection::check_sequence(const segment& arrived, instant now) {
  if (receiving_.is_in_window(arrived) || (arrived.has(flag::rst) && resets(arrived))) return true;
  env_.counts.out_of_window.add();
  if (arrived.has(flag::rst)) return false;
  // Repeated data means that the peer misses our ACK; anything else could be one end of a storm.
  if (receiving_.is_repetition(arrived))
    receiving_.on_repetition(arrived);
  else if (arrived.payload_bytes > 0 || arrived.has(flag::fin))
    receiving_.owe_ack();
  else
    challenge(now);
  return false;
}

// RFC 5961 3.2: only the exact number resets. After its FIN, macOS uses the number of that FIN.
bool connection::resets(const segment& arrived) const noexcept {
  const bool has_fin =
      state_ == state::close_wait || state_ == state::last_ack || state_ == state::closing;
  return arrived.seq == receiving_.next() || (has_fin && arrived.seq + 1 == receiving_.next());
}

// Second.
bool connection::check_reset(const segment& arrived, instant now) {
  if (!arrived.has(flag::rst)) return true;
  if (resets(arrived)) {
    env_.counts.resets_in.add();
    end(stream::end_reason::peer_reset);
  } else {
    challenge(now);
  }
  return false;
}

// Fourth (RFC 5961 4.2): a SYN is never believed; the peer's answer to the ACK tells. In a
// simultaneous open the peer's SYN-ACK carries the SYN we know, and its ACK counts.
bool connection::check_syn(const segment& arrived, instant now) {
  if (!arrived.has(flag::syn)) return true;
  const bool known = state_ == state::syn_received && arrived.seq + 1 == receiving_.next();
  if (known && arrived.has(flag::ack)) return true;
  challenge(now);
  return false;
}

// Fifth (RFC 5961 5.2).
bool connection::check_ack(const segment& arrived, instant now) {
  if (!arrived.has(flag::ack)) return false;
  if (state_ == state::syn_received && !establish(arrived, now)) return false;
  if (!sending_.is_acceptable(arrived.ack)) {
    env_.counts.bad_ack.add();
    challenge(now);
    return false;
  }
  return take_ack(arrived, now);
}

void connection::note_peer(const segment& arrived, instant now) noexcept {
  // RFC 7323 4.3, once sequence and ACK number have shown that the segment is the peer's: a forged
  // stamp from the future would shut the peer out.
  const sequence acked = receiving_.acked();
  if (agreed_.stamps && arrived.stamps && arrived.seq <= acked &&
      arrived.seq + arrived.length() >= acked) {
    agreed_.ts_recent = arrived.stamps->value;
    echo_ = arrived.stamps->echo;
    stamped_at_ = now;
  }
  silent_since_ = never;
  heard_at_ = now;
  keepalives_ = 0;
}

[[gnu::noinline, gnu::flatten]] bool connection::take_ack(const segment& arrived, instant now) {
  note_peer(arrived, now);
  if (agreed_.ecn) take_ecn(arrived);
  const sender::ack_effect effect = sending_.on_ack(arrived, now);
  if (effect.is_new) timers_.stop();
  if (!effect.is_new && arrived.length() == 0) on_bare_ack(now);
  if (effect.has_progress) {
    progress_ = true;
    become_ready();
  }
  if (effect.is_new && sending_.is_fin_acknowledged()) on_fin_acknowledged(now);
  return !is_over();
}

// RFC 3168 6.1.3. Neither ACK is delayed, because the peer's window may be a single segment.
[[gnu::noinline]] void connection::take_ecn(const segment& arrived) noexcept {
  if (arrived.has(flag::syn)) return;
  sending_.on_ecn_feedback(arrived);
  if (arrived.has(flag::cwr)) ack_flags_ = flag::ack;
  if (arrived.payload_bytes == 0) return;
  if (arrived.ecn == ecn_field::ce) {
    env_.counts.ecn_marks.add();
    ack_flags_ |= flag::ece;
  }
  if (arrived.ecn == ecn_field::ce || arrived.has(flag::cwr)) receiving_.owe_ack();
}

[[gnu::noinline]] bool connection::establish(const segment& arrived, instant now) {
  const send_variables& sent = sending_.numbers();
  if (arrived.ack <= sent.una || arrived.ack > sent.nxt) {
    env_.counts.bad_ack.add();
    env_.out.refuse(tuple, arrived, now);
    return false;
  }
  const bool active = acceptor_ == nullptr;
  set_state(state::established);
  (active ? env_.counts.connected : env_.counts.accepted).add();
  stamped_at_ = now;
  sending_.on_syn_acknowledged(arrived, now);
  renew_credit(now);
  timers_.stop();
  if (active) progress_ = true;
  become_ready();
  return true;
}

[[gnu::noinline]] void connection::on_fin_acknowledged(instant now) {
  if (state_ == state::fin_wait_1) {
    set_state(state::fin_wait_2);
    timers_.watch_close(never);
    become_ready();
  } else if (state_ == state::closing) {
    enter_time_wait(now);
  } else if (state_ == state::last_ack) {
    end(stream::end_reason::peer_closed);
  }
}

// Seventh.
[[gnu::noinline, gnu::flatten]] bool connection::take_text(const segment& arrived, frame&& packet,
                                                           instant now) {
  if (arrived.length() == 0) return true;
  if (state_ != state::established && state_ != state::fin_wait_1 && state_ != state::fin_wait_2) {
    receiving_.owe_ack();  // the peer repeats what we have: it misses our ACK
    return false;
  }
  const bool swallows = state_ != state::fin_wait_2;
  const bool had_gap = receiving_.has_gap();
  const receiver::taken taken = receiving_.take(arrived, std::move(packet), swallows);
  if (receiving_.has_gap() && (!had_gap || taken != receiver::taken::nothing))
    timers_.watch_gap(now + limits::gap_time_max);
  switch (taken) {
    case receiver::taken::nothing: count_if_behind_gap(arrived); break;
    case receiver::taken::text: become_ready(); break;
    case receiver::taken::lone_text:
      become_ready();
      timers_.delay_ack(now + limits::delayed_ack);
      break;
    case receiver::taken::refused: end_with_loss(now); return false;
  }
  return true;
}

// Eighth: the FIN, once everything in front of it is here.
void connection::check_fin(instant now) {
  if (!receiving_.reaches_fin()) return;
  become_ready();
  switch (state_) {
    case state::established: set_state(state::close_wait); break;
    case state::fin_wait_1: set_state(state::closing); break;
    case state::fin_wait_2: enter_time_wait(now); break;
    default: break;
  }
}

[[gnu::noinline]] void connection::challenge(instant now) {
  if (!challenges_.allow(limits::challenge_acks_per_second, now)) {
    env_.counts.challenge_acks_rate_limited.add();
    return;
  }
  env_.counts.challenge_acks.add();
  receiving_.owe_ack();
}

// ICMP errors (RFC 1122 4.2.3.9 with the checks of RFC 5927).
void connection::on_path_error(const path_error& error, instant now) {
  // RFC 5927 4.1: only about what is in flight, which an outsider cannot know.
  const sequence quoted{error.sequence};
  const send_variables& sent = sending_.numbers();
  if (is_over() || quoted < sent.una || quoted >= sent.nxt) {
    env_.counts.path_errors_ignored.add();
    return;
  }
  sending_.leave_short_path();
  if (error.what == path_error::kind::refused && state_ == state::syn_sent) {
    end(stream::end_reason::unreachable);
  } else if (error.what == path_error::kind::too_big && sending_.is_open()) {
    if (sending_.on_too_big(error.mtu, now)) {
      timers_.stop();
      owe_output();
    }
  } else {
    // RFC 5927 5: a connection that stands is not ended by what any host can send.
    env_.counts.path_errors_soft.add();
  }
  settle_timers(now);
}

}  // namespace wirebird::tcp
