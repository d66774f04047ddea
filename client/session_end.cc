// How a session ends: by a drain, with its client, and in a forked child.
#include "client/dispatcher.hh"
#include "client/forks.hh"
#include "client/session.hh"

namespace wirebird::client {

session::~session() = default;

wirebird_status session::drain() {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (!is_linked()) return close(failure_);
  if (drain_ != drain_step::none) return WIREBIRD_OK;
  if (calls_) calls_->on_drain();
  if (migration_ && (migration_->has_server() || migration_->has_failed()))
    drain_ = drain_step::after_migration;
  else
    begin_draining();
  return WIREBIRD_OK;
}

void session::begin_draining() {
  migration_.reset();
  for (const auto& each : subscriptions_) link_->io().write(unsubscribe_line(each.first));
  awaited_ping_ = link_->ping();
  state_ = state::connected;
  drain_ = drain_step::unsubscribing;
}

bool session::is_drain_step_due() const noexcept {
  return link_ && link_->is_answered(awaited_ping_) &&
         (!calls_ || (calls_->open_calls() == 0 && !calls_->denials().holds_errors()));
}

wirebird_status session::continue_draining() {
  if (drain_ == drain_step::flushing) return close({cause::ended, "the client has drained"});
  // The application has had the last message. This confirms what it has published in response.
  awaited_ping_ = link_->ping();
  drain_ = drain_step::flushing;
  return WIREBIRD_OK;
}

void session::linger() {
  if (!is_linked() || unconfirmed_ == unconfirmed::nothing) return;
  const clock::time_point end = clock::now() + settings_.linger_time;
  const bool is_shared = link_->io().below().is_shared();
  // Input is discarded from now on, and a queue group gives its messages to the other members.
  calls_.reset();
  set_aside_ = {};
  is_handling_ = false;
  latest_id_ = no_id;
  const subscription_table ended = std::exchange(subscriptions_, {});
  if (!is_shared)
    for (const auto& each : ended) send_unsubscribe(unsubscribe_line(each.first));
  wirebird_status status = WIREBIRD_OK;
  do {
    pending_.clear();
    link_->io().send();
    // The parent may still read the connection, so a child must not wait for a PONG.
    if (is_shared && buffered_bytes() == 0) return;
    status = is_shared ? send_some(end) : flush(end);
  } while ((is_shared || status != WIREBIRD_OK) && is_linked() && clock::now() < end);
}

void session::on_fork() {
  if (state_ == state::closed) return;
  if (settings_.open_tcp) return leave_to_parent();
  const bool has_socket = link_ && link_->server().over != transport::shared_memory;
  if (has_socket && !migration_) return;
  // A child has neither the rings nor the thread of a lookup, and cannot share a handshake.
  migration_.reset();
  descriptor_ = {};  // the parent may still sleep on it
  const failure why(cause::ended, "the connection belongs to the parent of this process");
  if (drop(why) == WIREBIRD_DISCONNECTED) pending_.push_back({WIREBIRD_DISCONNECTED, why});
}

void session::leave_to_parent() {
  if (!settings_.open_tcp) return;
  // Their destructors would use the queues and the frames of the parent's NIC.
  forget(migration_);
  forget(dialer_);
  forget(link_);
  static_cast<void>(close(inherited_stack_failure()));
}

}  // namespace wirebird::client
