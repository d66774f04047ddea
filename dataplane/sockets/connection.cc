#include "dataplane/sockets/connection.hh"

#include "dataplane/sockets/kernel_facts.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/rings/ring_channel.hh"
#include "dataplane/sockets/socket_error.hh"
#include "dataplane/sockets/transport.hh"

#include <algorithm>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::sockets {

connection::connection(transport_state& shared, precedence which, int descriptor,
                       const endpoint& remote, const endpoint& local, std::uint32_t slot) noexcept
    : stream::connection(shared.memory),
      shared_(shared),
      deadline_(*this),
      remote_(remote),
      local_(local),
      descriptor_(descriptor),
      slot_(slot),
      precedence_(which) {}

connection::~connection() {
  close_socket();
}

void connection::close_socket() noexcept {
  leave_batch();
  rings_.reset();
  if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
  deadline_.disarm();
}

void connection::reset_socket() noexcept {
  if (descriptor_ < 0) return;
  const linger at_once{1, 0};
  setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  close_socket();
}

void connection::set_user_timeout(std::chrono::seconds longest) noexcept {
  const auto ms = static_cast<unsigned>(std::chrono::milliseconds(longest).count());
  setsockopt(descriptor_, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

// A Unix socket has one buffer for all unread bytes, and the kernel doubles the size that is set.
void connection::set_unsent_max(std::uint32_t bytes) noexcept {
  if (bytes == unsent_max_) return;
  on_ready(EPOLLOUT);  // a ring does not report the space that a higher limit brings
  if (rings_) {
    unsent_max_ = bytes;
    return;
  }
  const int level = process_.is_local ? int{SOL_SOCKET} : int{IPPROTO_TCP};
  const int name = process_.is_local ? SO_SNDBUF : TCP_NOTSENT_LOWAT;
  if (std::exchange(unsent_max_, bytes) == 0) {
    socklen_t size = sizeof usual_unsent_max_;
    getsockopt(descriptor_, level, name, &usual_unsent_max_, &size);
    if (process_.is_local) usual_unsent_max_ /= 2;
  }
  int limit = bytes == 0 ? usual_unsent_max_ : static_cast<int>(bytes / 2);
  if (usual_unsent_max_ > 0) limit = std::min(limit, usual_unsent_max_);
  setsockopt(descriptor_, level, name, &limit, sizeof limit);
}

stream::path_facts connection::facts() const noexcept {
  return kernel_facts(descriptor_);
}

stream::work_class connection::class_at(instant now) const noexcept {
  using enum stream::work_class;
  if (precedence_ == precedence::second) return background;
  if (phase_ != phase::open || connecting_) return transition;
  if (offer_due_ || (ready_.is_readable() && may_read()) || is_peer_gone())
    return meter_.class_at(now, ready_.has_end());
  return send_due_ ? stream::work_class::send : interactive;
}

void connection::await_connected(int error) noexcept {
  connecting_ = true;
  if (error == 0) return;
  failure_ = to_end_reason(error);
  mark_due();
}

bool connection::may_read() const noexcept {
  return !paused_ && unread_.size() < unread_bytes_max;
}

void connection::on_ready(std::uint32_t events) noexcept {
  if (ready_.on_events(events)) send_due_ = true;
  if (connecting_) mark_due();
  const bool reads =
      ready_.is_readable() && (phase_ != phase::open || may_read() || ready_.is_hung_up());
  if (reads || send_due_) mark_due();
}

void connection::resume_reading() noexcept {
  paused_ = false;
  if (phase_ != phase::open) return;
  if (!unread_.empty()) offer_due_ = true;
  if (offer_due_ || ready_.is_readable() || is_peer_gone()) mark_due();
}

void connection::flush(instant now) {
  if (shared_.engine_cpu.is_watched(local_)) shared_.engine_cpu.on_output(now);
  if (phase_ == phase::open && join_batch()) return;
  if (phase_ == phase::open || phase_ == phase::closing) send(now);
}

void connection::close(instant now) {
  if (phase_ != phase::open) return;
  leave_batch();
  phase_ = phase::closing;
  reason_ = peer_ended_ ? stream::end_reason::peer_closed : stream::end_reason::closed_by_us;
  shared_.timers.arm(deadline_, now + close_time_max);
  send(now);
  mark_due();
}

// The reset waits for the connection's turn, because one eviction may abort hundreds of sockets.
void connection::abort(instant) {
  if (phase_ != phase::open && phase_ != phase::closing) return;
  deadline_.disarm();
  end(stream::end_reason::aborted_by_us);
}

void connection::on_deadline(instant now) {
  if (phase_ == phase::closing) {
    reset_socket();
    end(stream::end_reason::timed_out);
  } else if (int queued = 0; precedence_ == precedence::second && !is_peer_gone() &&
                             ioctl(descriptor_, TIOCOUTQ, &queued) == 0 && queued > 1) {
    // Late input to a closed socket would reset it, and a slow HTTP client would lose the rest of
    // its answer. The kernel ends the socket if that client stops reading.
    set_user_timeout(std::chrono::seconds(60));
    shared_.timers.arm(deadline_, now + linger_time_max);
  } else {
    close_socket();
    mark_due();
  }
}

void connection::end(stream::end_reason reason) {
  leave_batch();
  phase_ = phase::ended;
  reason_ = reason;
  output().clear();
  list_hook<aside_tag>::unlink();
  mark_due();
}

[[gnu::noinline]] void connection::lose(stream::end_reason reason) {
  close_socket();
  end(reason);
}

[[gnu::noinline]] stream::end_reason connection::pending_error() const noexcept {
  if (failure_) return *failure_;
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &error, &size);
  return to_end_reason(error);
}

[[gnu::noinline]] void connection::wait_for_memory(instant now) {
  if (!list_hook<aside_tag>::is_linked()) shared_.starved.add(*this, now);
}

[[gnu::flatten]] void connection::step(instant now) {
  if (!rings_ || !take_lone_from_ring(now)) take_any_step(now);
}

[[gnu::noinline, gnu::flatten]] void connection::take_any_step(instant now) {
  if (!shared_.batch.empty()) {
    shared_.batch.submit();
    dequeue();  // this step does what the result of its own send asks for
  }
  leave_batch();
  if (shared_.tasks.reassign(*this, class_at(now))) return;
  if (send_due_) send(now);
  if (phase_ == phase::open) turn_while_open(now);
  if (phase_ != phase::open) return turn_after_close(now);
  shared_.release_block();
}

[[gnu::noinline]] void connection::turn_after_close(instant now) {
  unread_.clear(shared_);
  shared_.release_block();
  if (reason_ == stream::end_reason::aborted_by_us) reset_socket();
  if (ready_.is_readable() && descriptor_ >= 0) discard();
  if (phase_ == phase::closing && (failure_ || output().empty())) finish_close(now);
  if (phase_ == phase::ended) return shared_.owner.end(*this, now);
  if (phase_ == phase::lingering && descriptor_ < 0) shared_.owner.release(*this);
}

// The first event of a socket that connects tells that it has, or why not.
[[gnu::noinline]] bool connection::finish_connecting() {
  int error = 0;
  socklen_t size = sizeof error;
  if (!failure_) getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) failure_ = to_end_reason(error);
  if (failure_) {
    lose(*failure_);
    return false;
  }
  shared_.counts.connected.add();
  connecting_ = false;
  progress_due_ = true;
  return true;
}

void connection::turn_while_open(instant now) {
  if (connecting_ && !finish_connecting()) return;
  if (std::exchange(progress_due_, false)) user().on_progress(now);
  if (phase_ != phase::open) return;

  if (offer_due_) {
    if (!paused_) offer(0, now);
  } else if (ready_.is_readable() && may_read()) {
    if (const std::size_t bytes = receive(now); bytes > 0) offer(bytes, now);
  }
  if (phase_ != phase::open) return;

  const bool stays = !is_peer_gone() || user().on_peer_gone(now);
  if (phase_ != phase::open) return;
  const bool can_read = ready_.is_readable() && may_read();
  if ((can_read && !list_hook<aside_tag>::is_linked()) || (offer_due_ && !paused_)) {
    // Busy input keeps its turn, so that several large messages share one send.
    using enum stream::work_class;
    const bool keeps_turn = class_at(now) == input && !shared_.tasks.has(interactive);
    shared_.tasks.wake(*this, keeps_turn ? input : interactive);
  } else if (!can_read && !stays) {
    lose(pending_error());
  }
}

bool connection::report_end(instant now) {
  counters& counts = shared_.counts;
  switch (reason_) {
    case stream::end_reason::closed_by_us: counts.ended_server_closed.add(); break;
    case stream::end_reason::aborted_by_us: counts.ended_server_reset.add(); break;
    case stream::end_reason::peer_closed: counts.ended_peer_closed.add(); break;
    case stream::end_reason::peer_reset: counts.ended_peer_reset.add(); break;
    case stream::end_reason::peer_dead:  // the kernel tells it as a timeout
    case stream::end_reason::timed_out: counts.ended_timed_out.add(); break;
    case stream::end_reason::unreachable: counts.ended_unreachable.add(); break;
    case stream::end_reason::out_of_memory: counts.ended_out_of_memory.add(); break;
    default: break;  // reasons of filters
  }
  phase_ = phase::lingering;
  user().on_ended(reason_, now);
  return descriptor_ >= 0;
}

}  // namespace wirebird::sockets
