#include "dataplane/sockets/connection.hh"

#include "dataplane/sockets/kernel_facts.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/rings/ring_channel.hh"
#include "dataplane/sockets/socket_error.hh"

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
      line_(which == precedence::first ? line_kind::opening : line_kind::second) {}

connection::~connection() {
  close_socket();
}

void connection::close_socket() noexcept {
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

stream::path_facts connection::facts() const noexcept {
  return kernel_facts(descriptor_);
}

waiting_line& connection::line() noexcept {
  if (line_ == line_kind::second) return shared_.line_of(line_);
  if (phase_ != phase::open || ready_.has_end()) return shared_.line_of(line_kind::closing);
  const bool has_input = offer_due_ || ready_.is_readable();
  if (!has_input) return shared_.line_of(send_due_ ? line_kind::draining : line_);
  return shared_.line_of(meter_.is_backlogged(shared_.polled_at) ? line_kind::backlogged : line_);
}

void connection::mark_due() noexcept {
  if (!list_hook<due_tag>::is_linked()) line().due.push_back(*this);
}

void connection::wake() noexcept {
  if (list_hook<due_tag>::is_linked()) return;
  waiting_line& own = line();
  const bool is_in_crowd =
      &own == &shared_.line_of(line_kind::established) && ++shared_.wakes > wakes_per_poll;
  (is_in_crowd ? shared_.line_of(line_kind::opening) : own).due.push_back(*this);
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
  if (reads && shared_.polled_at >= dormant_at_)
    wake();
  else if (reads || send_due_)
    mark_due();
}

void connection::resume_reading() noexcept {
  paused_ = false;
  if (phase_ != phase::open) return;
  if (!unread_.empty()) offer_due_ = true;
  if (offer_due_ || ready_.is_readable() || is_peer_gone()) mark_due();
}

void connection::flush(instant now) {
  if (phase_ == phase::open || phase_ == phase::closing) send(now);
}

void connection::close(instant now) {
  if (phase_ != phase::open) return;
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

void connection::on_deadline() {
  if (phase_ == phase::closing) {
    reset_socket();
    end(stream::end_reason::timed_out);
  } else if (int queued = 0; line_ == line_kind::second && !is_peer_gone() &&
                             ioctl(descriptor_, TIOCOUTQ, &queued) == 0 && queued > 1) {
    // Late input to a closed socket would reset it, and a slow HTTP client would lose the rest of
    // its answer. The kernel ends the socket if that client stops reading.
    set_user_timeout(std::chrono::seconds(60));
    shared_.timers.arm(deadline_, shared_.polled_at + linger_time_max);
  } else {
    close_socket();
    mark_due();
  }
}

void connection::end(stream::end_reason reason) {
  phase_ = phase::ended;
  reason_ = reason;
  output().clear();
  list_hook<aside_tag>::unlink();
  mark_due();
}

void connection::lose(stream::end_reason reason) {
  close_socket();
  end(reason);
}

stream::end_reason connection::pending_error() const noexcept {
  if (failure_) return *failure_;
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &error, &size);
  return to_end_reason(error);
}

void connection::wait_for_memory(instant now) {
  if (!list_hook<aside_tag>::is_linked()) shared_.starved.add(*this, now);
}

connection::outcome connection::take_turn(instant now, stream::work_budget& budget,
                                          std::size_t& moved_bytes) {
  if (send_due_) moved_bytes += send(now);
  if (phase_ == phase::open) turn_while_open(now, budget, moved_bytes);
  if (phase_ == phase::open) return outcome::stays;

  if (reason_ == stream::end_reason::aborted_by_us) reset_socket();
  unread_.clear(shared_);
  if (ready_.is_readable() && descriptor_ >= 0) discard(moved_bytes);
  if (phase_ == phase::closing && (failure_ || output().empty())) finish_close(now);
  if (phase_ == phase::ended) return outcome::ended;
  return phase_ == phase::lingering && descriptor_ < 0 ? outcome::gone : outcome::stays;
}

// The first event of a socket that connects tells that it has, or why not.
bool connection::finish_connecting() {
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

void connection::turn_while_open(instant now, stream::work_budget& budget,
                                 std::size_t& moved_bytes) {
  if (connecting_ && !finish_connecting()) return;
  if (std::exchange(progress_due_, false)) user().on_progress(now);
  if (phase_ != phase::open) return;

  if (offer_due_) {
    if (!paused_) offer(now);
    if (meter_.is_backlogged(now)) budget.on_bulk_input();
  } else if (ready_.is_readable() && may_read()) {
    read_quantum(now, budget, moved_bytes);
  }
  if (phase_ != phase::open) return;

  const bool stays = !is_peer_gone() || user().on_peer_gone(now);
  if (phase_ != phase::open) return;
  const bool can_read = ready_.is_readable() && may_read();
  if ((can_read && !list_hook<aside_tag>::is_linked()) || (offer_due_ && !paused_))
    mark_due();
  else if (!can_read && !stays)
    lose(pending_error());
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
