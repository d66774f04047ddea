#include "dataplane/tcp/connection.hh"
#include "dataplane/tcp/limits.hh"

#include <algorithm>

namespace wirebird::tcp {

[[gnu::noinline, gnu::flatten]] void connection::settle_timers(instant now) noexcept {
  if (is_over()) return;
  using timer_kind = timers::kind;
  timers_.check_losses(sending_.check_at());
  if (sending_.awaits_ack()) {
    if (timers_.armed() != timer_kind::retransmit)
      timers_.arm(timer_kind::retransmit, now + sending_.timeout());
  } else if (sending_.needs_probes()) {
    if (timers_.armed() != timer_kind::persist)
      timers_.arm(timer_kind::persist, now + sending_.probe_pause());
  } else if (state_ == state::fin_wait_2) {
    if (timers_.armed() != timer_kind::fin_wait_2)
      timers_.arm(timer_kind::fin_wait_2, now + env_.settings.fin_wait_2);
  } else if (sending_.is_open() && uses_keepalive_) {
    if (timers_.armed() != timer_kind::keepalive)
      timers_.arm(timer_kind::keepalive, heard_at_ + env_.settings.keepalive_idle);
  } else {
    timers_.stop();
  }
  if (const instant next = timers_.next_deadline(); next != never) set_alarm(next);
}

void connection::restart_retransmission(instant now) noexcept {
  const instant deadline = now + sending_.timeout();
  timers_.arm(timers::kind::retransmit, deadline);
  set_alarm(deadline);
}

void connection::watch_tail() noexcept {
  const instant deadline = sending_.tail_probe_at();
  timers_.check_losses(deadline);
  if (deadline != never) set_alarm(deadline);
}

void connection::on_alarm(instant now) {
  if (timers_.ack_is_due(now)) {
    timers_.cancel_delayed_ack();
    env_.counts.delayed_acks.add();
    receiving_.on_late_ack();
    owe_output();
  }
  if (timers_.gap_is_due(now)) {
    timers_.watch_gap(never);
    receiving_.give_up_gap();
  }
  if (timers_.is_due(now)) {
    sending_.leave_short_path();
    const timers::kind which = timers_.armed();
    timers_.stop();
    switch (which) {
      case timers::kind::retransmit:
        if (peer_is_silent(now)) break;
        sending_.on_timeout(now);
        owe_output();
        break;
      case timers::kind::persist:
        if (peer_is_silent(now)) break;
        sending_.on_probe_due();
        owe_output();
        break;
      case timers::kind::keepalive: keepalive_timeout(now); break;
      case timers::kind::fin_wait_2: end(stream::end_reason::closed_by_us); break;
      case timers::kind::idle: break;
    }
  } else if (timers_.check_is_due(now)) {
    sending_.leave_short_path();
    sending_.on_check_due(now);
    owe_output();
  }
  if (!sending_.is_on_short_path()) timers_.check_losses(sending_.check_at());
  if (!is_over() && timers_.close_is_due(now)) close_timeout(now);
  if (is_over()) return;
  const instant next = timers_.next_deadline();
  if (next != never) env_.wheel.arm(alarm_, next);
}

bool connection::peer_is_silent(instant now) noexcept {
  if (silent_since_ == never) silent_since_ = now;
  const bool has_own = user_timeout_ != duration::zero();
  const duration longest = has_own ? duration(user_timeout_) : env_.settings.user_timeout;
  const duration patience =
      state_ == state::syn_sent ? std::max(longest, limits::syn_time_min) : longest;
  if (now - silent_since_ < patience) return false;
  end(stream::end_reason::timed_out);
  return true;
}

// Nothing above limits this any more: the handler's own deadlines ended with close(), and probes
// that are answered keep a connection alive.
void connection::close_timeout(instant now) {
  const bool was_heard = heard_at_ > now - limits::close_time;
  const bool takes_nothing = timers_.armed() == timers::kind::persist &&
                             sending_.numbers().una == closed_una_ && was_heard;
  const bool is_late =
      now - closed_at_ >= std::min(env_.settings.user_timeout, limits::closed_time_max);
  is_orphan_ = is_orphan_ || takes_nothing;
  const bool needs_memory =
      is_orphan_ && env_.memory.used_bytes() > env_.memory.limit_bytes() / limits::orphan_fraction;
  if (is_late || needs_memory || output().size() > buffer_allowance()) return end_unfinished(now);
  if (is_orphan_ && has_user()) become_ready();
  closed_una_ = sending_.numbers().una;
  timers_.watch_close(now + limits::close_time);
}

void connection::end_unfinished(instant now) {
  if (!output().empty()) env_.counts.output_lost.add();
  reset(now);
  output().clear();
  end(stream::end_reason::timed_out);
}

void connection::enable_keepalive(instant now) noexcept {
  uses_keepalive_ = true;
  sending_.leave_short_path();
  settle_timers(now);
}

// RFC 1122 4.2.3.6. A number that the peer has acknowledged makes it say where it is.
void connection::keepalive_timeout(instant now) {
  const instant due = keepalives_ == 0 ? heard_at_ + env_.settings.keepalive_idle : now;
  if (due > now) return timers_.arm(timers::kind::keepalive, due);  // it spoke meanwhile
  if (keepalives_ >= env_.settings.keepalive_probes) return end(stream::end_reason::peer_dead);
  ++keepalives_;
  keepalive_owed_ = true;
  timers_.arm(timers::kind::keepalive, now + env_.settings.keepalive_interval);
  owe_output();
}

}  // namespace wirebird::tcp
