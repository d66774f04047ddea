#include "dataplane/tcp/connection.hh"

#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/stack.hh"

#include <algorithm>

namespace wirebird::tcp {

namespace {

void count_end(stream::end_reason reason, counters& counts) noexcept {
  switch (reason) {
    case stream::end_reason::closed_by_us: counts.ended_server_closed.add(); break;
    case stream::end_reason::aborted_by_us: counts.ended_server_reset.add(); break;
    case stream::end_reason::peer_closed: counts.ended_peer_closed.add(); break;
    case stream::end_reason::peer_reset: counts.ended_peer_reset.add(); break;
    case stream::end_reason::timed_out: counts.ended_timed_out.add(); break;
    case stream::end_reason::peer_dead: counts.ended_peer_dead.add(); break;
    case stream::end_reason::unreachable: counts.ended_unreachable.add(); break;
    default: break;
  }
}

}  // namespace

connection::connection(environment& env, const handshake& agreed, state start,
                       stream::acceptor* user, instant now, std::optional<instant> syn_sent_at)
    : stream::connection(env.memory),
      flow(kind::connection),
      env_(env),
      state_(start),
      agreed_(agreed),
      stamped_at_(now),
      heard_at_(now),
      delay_(now),
      receiving_(env, agreed_),
      sending_(env, stream::connection::output(), tuple, agreed_),
      acceptor_(user) {
  if (start == state::syn_sent) return;
  sending_.start(syn_sent_at);
  receiving_.start();
}

void connection::set_state(state next) noexcept {
  check(transition_is_legal(state_, next), "a transition that RFC 9293 does not know");
  state_ = next;
}

void connection::owe_output() noexcept {
  if (send_task_.is_queued()) return;
  if (output().size() < stream::policy::large_output_bytes)
    env_.owing.push_back(send_task_);
  else if (env_.blocked.empty())
    env_.tasks.wake(send_task_, stream::work_class::send);
  else
    env_.blocked.push_back(send_task_);
}

// The 4-tuple is free (or TIME_WAIT's) from here on; what remains is to tell the handler.
[[gnu::noinline]] void connection::end(stream::end_reason reason) noexcept {
  if (state_ != state::time_wait) {
    env_.flows.erase(*this);
    set_state(state::closed);
  }
  count_end(reason, env_.counts);
  ended_ = reason;
  progress_ = false;
  timers_ = {};
  alarm_.disarm();
  send_task_.dequeue();
  list_hook<closed_tag>::unlink();
  receiving_.end();
  become_ready();
}

[[gnu::noinline]] void connection::enter_time_wait(instant now) {
  set_state(state::time_wait);
  time_wait_entry facts;
  facts.snd_nxt = sending_.numbers().nxt;
  facts.rcv_nxt = receiving_.next();
  facts.ts_recent = agreed_.ts_recent;
  facts.ts_offset = agreed_.ts_offset;
  facts.stamps = agreed_.stamps;
  facts.window = receiving_.advertise(sending_.numbers().mss);
  // The ACK of the peer's FIN leaves now: nothing else would send it. Lost, the FIN comes again.
  cache_.headers.is_transient = true;  // so the ACK may take a reserved slot of a full queue
  if (receiving_.owes_ack() && !emit_ack(now)) env_.counts.replies_not_sent.add();
  env_.time_waits.enter(*this, facts, now);
  end(stream::end_reason::closed_by_us);
}

stream::work_class connection::class_at(instant now) const noexcept {
  if (tuple.local.port == env_.background_port) return stream::work_class::background;
  return receiving_.meter.class_at(now, state_ != state::established);
}

[[gnu::flatten]] void connection::step(instant now) {
  if (!env_.receivers.empty()) prefetch_later_receivers();
  // Reporting an ACK costs less than another place in a queue.
  if (receiving_.has_backlog() || !has_user() || state_ != state::established) {
    const stream::work_class own = class_at(now);
    if (env_.tasks.reassign(*this, own)) {
      if (own != stream::work_class::input) receiving_.settle();
      return;
    }
    if (!env_.tasks.is_interactive() && (env_.input_is_crowded() || env_.owner.is_full()))
      env_.tasks.mark_shortage();
  }
  if (deliver(now)) env_.owner.remove(*this);
}

[[gnu::noinline]] void connection::accept(instant now) {
  // Text that came before a reset may have been acknowledged while the connection waited.
  if (acceptor_ == nullptr || !sending_.is_open() || receiving_.is_closed() ||
      (ended_ && receiving_.unread_bytes() == 0))
    return;
  // The listener may have been closed meanwhile.
  if (std::ranges::count(env_.owner.listeners_, acceptor_, &listener::user) == 0) return abort(now);
  if (stream::handler* const user = acceptor_->on_accepted(*this, now)) return set_handler(*user);
  env_.counts.refused_by_acceptor.add();
  abort(now);
}

inline bool connection::deliver(instant now) {
  if (!has_user()) accept(now);
  if (has_user() && progress_) {
    progress_ = false;
    user().on_progress(now);
  }
  if (has_user()) {
    const auto [seen_bytes, read_bytes] = receiving_.offer(user(), now);
    if (receiving_.has_backlog()) env_.tasks.wake(*this, class_at(now));
    if ((seen_bytes > 0 || read_bytes > 0) && !is_over()) {
      if (receiving_.uses_credit(seen_bytes)) {
        measure_path(now);
        renew_credit(now);
        pace_window(now);
      }
      if (read_bytes > 0) grow_window(read_bytes, now);
      if (receiving_.opens_window(sending_.numbers().mss)) owe_output();
      // The peer's window must not stay closed until our own backlog has its turn.
      if (waits_for_port()) static_cast<void>(emit_acks(now));
    }
    if (receiving_.tells_end_of_stream()) user().on_end_of_stream(now);
  }
  if (!ended_ && has_user() && (state_ == state::fin_wait_2 || is_orphan_)) {
    // A peer that never closes its half, or never reads, keeps a control block and no session.
    stream::handler& user = this->user();
    clear_handler();
    user.on_ended(is_orphan_ ? stream::end_reason::timed_out : stream::end_reason::closed_by_us,
                  now);
  }
  if (!ended_ || stays_for_input(now)) return false;
  if (has_user()) user().on_ended(*ended_, now);
  return true;
}

// RFC 9293 3.10.7.4 would flush the queues at a RST, but the peer has got an ACK for this input.
bool connection::stays_for_input(instant now) {
  if (!has_user() || receiving_.is_closed()) return false;
  if (!user().on_peer_gone(now) && !receiving_.has_backlog()) return false;
  drop_output();
  return true;
}

void connection::drop_output() noexcept {
  if (output().empty()) return;
  output().clear();
  progress_ = !receiving_.is_closed();
  become_ready();
}

void connection::drop_input() noexcept {
  receiving_.close();
  become_ready();
}

stream::pending_input connection::pending() const noexcept {
  const stream::pending_input input = receiving_.pending();
  return {input.bytes, input.has_end || is_over()};
}

void connection::flush(instant now) {
  if (is_over()) return drop_output();
  receiving_.meter.on_output();
  is_flush_sent_ = false;
  const bool is_small = output().size() < stream::policy::large_output_bytes;
  // New output neither costs a waiting sender its place nor lets it pass the others.
  if (!is_small && waits_for_port()) return;
  cache_.headers.is_interactive = is_small && env_.tasks.is_interactive();
  if (!emit(now)) owe_output();
  cache_.headers.is_interactive = false;
}

void connection::resume_reading() noexcept {
  if (receiving_.resume() || ended_) become_ready();
}

// RFC 9293 3.10.4. The FIN follows the last byte of output().
void connection::close(instant now) {
  if (receiving_.is_closed()) return;
  if (is_over()) return drop_input();
  receiving_.close();
  sending_.close();
  if (receiving_.has_lost_input() && output().empty()) return end_with_loss(now);
  switch (state_) {
    case state::established: set_state(state::fin_wait_1); break;
    case state::close_wait: set_state(state::last_ack); break;
    case state::syn_received: reset(now); [[fallthrough]];
    default: end(stream::end_reason::closed_by_us); return;
  }
  closed_at_ = now;
  closed_una_ = sending_.numbers().una;
  env_.closed.push_back(*this);
  timers_.watch_close(now + limits::close_time);
  // Probes may be a minute apart by now; the next one is to tell whether the peer reads.
  sending_.restart_probes();
  if (timers_.armed() == timers::kind::persist) timers_.bring_forward(now + sending_.probe_pause());
  receiving_.opens_window(sending_.numbers().mss);
  owe_output();
}

// RFC 2525 2.17, RFC 9293 3.6.1. A RST may destroy what the peer has not read yet, so after our
// last output only new input causes one.
void connection::end_with_loss(instant now) {
  env_.counts.input_lost.add();
  reset(now);
  end(stream::end_reason::closed_by_us);
}

// RFC 9293 3.10.5.
void connection::abort(instant now) {
  if (is_over()) return drop_input();
  if (state_ != state::syn_sent) reset(now);
  receiving_.close();
  output().clear();
  end(stream::end_reason::aborted_by_us);
}

[[gnu::noinline]] void connection::reset(instant now) {
  segment out;
  out.flags = flag::rst | flag::ack;
  out.seq = sending_.numbers().acceptable();
  out.ack = receiving_.next();
  if (env_.out.send(tuple, out, now))
    env_.counts.resets_out.add();
  else
    env_.counts.replies_not_sent.add();
}

}  // namespace wirebird::tcp
