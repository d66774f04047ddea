// How a session changes its server: after a loss, and in lame duck mode.
#include "client/dispatcher.hh"
#include "client/session.hh"

namespace wirebird::client {

void session::connect_in_background() {
  reconnect_end_ = clock::now() + settings_.reconnect_time;
  dialer_ = std::make_unique<dialer>(servers_, settings_, reconnect_end_);
  dialer_->skip_pause();
  state_ = state::reconnecting;
  reports_refusal_ = true;
  failure_ = {cause::unreachable, "the client has not connected yet"};
}

wirebird_status session::close(const failure& why) {
  failure_ = why;
  if (calls_) calls_->on_disconnect(why.what());
  migration_.reset();
  dialer_.reset();
  link_.reset();
  state_ = state::closed;
  return WIREBIRD_CLOSED;
}

wirebird_status session::drop(const failure& why) {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  const clock::time_point now = clock::now();
  const bool was_ready = is_ready();
  if (calls_) calls_->on_disconnect(why.what());
  if (was_ready)
    reconnect_end_ = now + settings_.reconnect_time;
  else if (now >= reconnect_end_)
    return close(
        {why.kind,
         std::string(servers_.latest().host.empty() ? "" : "cannot reconnect: ") + why.what()});
  // After a migration, a flush must not conceal the loss of the output that was held.
  const bool is_unreported = forget_pending_reconnect() || was_ready;
  failure_ = why;
  flush_ping_ = request_ping_ = 0;
  if (link_) servers_.learn_from(*link_);
  if (state_ == state::resubscribing) servers_.avoid_latest();
  if (now >= reconnect_end_ || drain_ != drain_step::none) {
    static_cast<void>(close(why));
  } else if (migration_ && migration_->has_server()) {
    link_ = std::exchange(migration_, nullptr)->finish();
    confirm_subscriptions();
  } else {
    dialer_ = std::make_unique<dialer>(servers_, settings_, reconnect_end_);
    migration_.reset();
    link_.reset();
    state_ = state::reconnecting;
  }
  return is_unreported ? WIREBIRD_DISCONNECTED : WIREBIRD_OK;
}

bool session::forget_pending_reconnect() {
  const auto remove = [this](wirebird_status status) {
    return pending_.remove_if([status](const auto& each) { return each.status == status; });
  };
  remove(WIREBIRD_RECONNECTED);
  return remove(WIREBIRD_DISCONNECTED) > 0;
}

void session::confirm_subscriptions() {
  awaited_ping_ = link_->ping();
  state_ = state::resubscribing;
}

connection::event session::continue_failover() {
  if (state_ == state::migrating) return continue_migrating();
  if (state_ == state::reconnecting) {
    link_ = dialer_->poll();
    if (const failure* const why = reports_refusal_ ? dialer_->login_refusal() : nullptr;
        why != nullptr && !link_) {
      reports_refusal_ = false;
      pending_.push_back({WIREBIRD_LOGIN_REFUSED, *why});
    }
    if (!link_) return connection::event::idle;
    reports_refusal_ = false;
    dialer_.reset();
    link_->io().write(inbox_.subscribe_line());
    link_->io().write(call_inbox_line_);
    for (const auto& each : subscriptions_) link_->io().write(each.second.line);
    confirm_subscriptions();
    return connection::event::progress;
  }
  const connection::event found = link_->poll();
  if (link_->is_answered(awaited_ping_)) {
    state_ = state::connected;
    pending_.push_back({WIREBIRD_RECONNECTED});
  }
  return found;
}

void session::leave_if_lame_duck() {
  if (state_ != state::connected || !link_->is_lame_duck() || link_->server().is_local() ||
      settings_.reconnect_time == clock::duration::zero() || drain_ != drain_step::none)
    return;
  servers_.learn_from(*link_);
  migration_ = std::make_unique<migration>(*link_, servers_, settings_, subscriptions_, inbox_,
                                           call_inbox_line_);
  state_ = state::migrating;
  if (calls_) calls_->on_migration_start();
}

connection::event session::continue_migrating() {
  using event = connection::event;
  if (migration_->is_due()) migration_->advance(is_idle());
  if (!migration_->is_complete() && !migration_->has_failed()) {
    const event found = link_->poll();
    if (found == event::message || found == event::error)
      return migration_->take(link_->last()) ? event::progress : found;
    if (found == event::progress) {
      if (link_->last().kind == protocol::event::info) servers_.learn_from(*link_);
      return found;
    }
    migration_->advance(is_idle());
    if (!migration_->is_complete() && !migration_->has_failed()) return found;
  }
  end_migration();
  return event::progress;
}

void session::end_migration() {
  const std::unique_ptr<migration> ended = std::move(migration_);
  state_ = state::connected;
  flush_ping_ = request_ping_ = 0;
  if (ended->has_failed())
    ended->cancel();
  else
    link_ = ended->finish();
  if (calls_) calls_->on_migration_end(!ended->has_failed());
  // A program that drains wants no further messages, so it has missed none.
  if (drain_ == drain_step::after_migration) {
    begin_draining();
  } else if (ended->has_gap()) {
    forget_pending_reconnect();
    pending_.push_back(
        {WIREBIRD_DISCONNECTED, failure(cause::ended, "the server is in lame duck mode")});
    reconnect_end_ = clock::now() + settings_.reconnect_time;
    confirm_subscriptions();
  }
}

}  // namespace wirebird::client
