#include "client/session.hh"

#include <algorithm>

namespace wirebird::client {

namespace {

/// While input keeps coming, a wait checks its end only once for so many operations.
constexpr unsigned operations_per_check = 256;
/// A program that only makes requests never takes the errors about its other operations.
constexpr std::size_t pending_errors_max = 1024;

}  // namespace

session::session(connect_settings settings)
    : settings_(std::move(settings)),
      servers_(settings_),
      link_(dialer::connect(servers_, settings_)),
      inbox_(settings_) {
  leave_if_lame_duck();
}

wirebird_status session::run(clock::time_point end, auto is_done, auto wants) {
  using event = connection::event;
  for (unsigned count = 1;; ++count) {
    if (state_ == state::closed) return WIREBIRD_CLOSED;
    if (is_done()) return WIREBIRD_OK;
    if (set_aside_.size() >= settings_.receive_buffer_bytes) return WIREBIRD_FULL;
    event found = event::progress;
    try {
      found = state_ == state::connected ? link_->poll() : continue_failover();
    } catch (const failure& why) {
      if (const wirebird_status status = drop(why); status != WIREBIRD_OK) return status;
    } catch (const std::exception& why) {
      if (const wirebird_status status = drop({cause::invalid, why.what()}); status != WIREBIRD_OK)
        return status;
    }
    if (found == event::message) {
      const operation& message = link_->last();
      if (wants(message)) {
        received_ = &message;
        return WIREBIRD_OK;
      }
      if (is_subscribed(message)) set_aside_.append(message.bytes);
    } else if (found == event::error) {
      failure_ = refusal(link_->last().text);
      return WIREBIRD_SERVER_ERROR;
    } else if (found == event::progress) {
      leave_if_lame_duck();
    }
    if (found != event::idle && count % operations_per_check != 0) continue;
    if (link_) link_->io().send();
    if (is_done()) return WIREBIRD_OK;
    if (end == at_once || clock::now() >= end) return WIREBIRD_TIMEOUT;
    if (found != event::idle) continue;
    collect_awaited_events();
    // A migration takes steps while it prepares to wait.
    if (!migration_ || !is_done()) awaited_.sleep(end);
  }
}

wirebird_status session::run(clock::time_point end, auto is_done) {
  return run(end, is_done, [](const operation&) { return false; });
}

wirebird_status session::publish(const protocol::message_view& message, bool more_follows) {
  has_unconfirmed_publish_ = true;
  if (state_ != state::connected) [[unlikely]] {
    if (!is_linked()) return state_ == state::closed ? WIREBIRD_CLOSED : WIREBIRD_DISCONNECTED;
    if (migration_) migration_->advance_without_waiting();
    if (migration_ && migration_->is_holding()) return hold(message);
  }
  if (!message.headers.empty()) link_->require_headers();
  operation_stream& io = link_->io();
  if (io.buffered_bytes() >= settings_.send_buffer_bytes) {
    io.below().advance(clock::now());
    io.send();
  }
  const bool has_space = io.buffered_bytes() < settings_.send_buffer_bytes;
  if (has_space) io.write(message);
  flush_ping_ = 0;
  if (!more_follows) io.send();
  if (io.write_error() == 0) [[likely]] {
    if (drain_ == drain_step::flushing) drain_ = drain_step::unsubscribing;  // needs another PING
    return has_space ? WIREBIRD_OK : WIREBIRD_FULL;
  }
  // The connection stays until the next read, because the caller may hold a message of it.
  failure_ = {cause::ended, io.below().explain_end(io.write_error())};
  return WIREBIRD_DISCONNECTED;
}

wirebird_status session::hold(const protocol::message_view& message) {
  if (migration_->held_bytes() >= settings_.send_buffer_bytes) return WIREBIRD_FULL;
  migration_->hold(message);
  return WIREBIRD_OK;
}

void session::send_line(std::string_view line) {
  if (!is_linked()) return;
  link_->io().write(line);
  link_->io().send();
}

void session::send_subscribe(std::string_view line, subscription_kind kind) {
  flush_ping_ = 0;
  if (migration_) return migration_->subscribe(line, kind);
  send_line(line);
}

void session::send_unsubscribe(std::string_view line) {
  flush_ping_ = 0;
  if (migration_) return migration_->unsubscribe(line);
  send_line(line);
}

wirebird_status session::subscribe(std::string_view subject, std::string_view queue,
                                   std::uint64_t& id) {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (drain_ != drain_step::none) throw failure(cause::invalid, "the client is draining");
  id = ++last_id_;
  subscription& added = subscriptions_[id];
  protocol::append_subscribe(added.line, subject, queue, id);
  if (!queue.empty()) added.kind = subscription_kind::queue;
  send_subscribe(added.line, added.kind);
  return WIREBIRD_OK;
}

bool session::unsubscribe(std::uint64_t id) {
  if (subscriptions_.erase(id) == 0) return false;
  send_unsubscribe(unsubscribe_line(id));
  return true;
}

bool session::is_subscribed(const operation& message) const {
  return subscriptions_.contains(message.subscription);
}

bool session::take_set_aside() {
  received_ = &taken_;
  while (!set_aside_.empty()) {
    set_aside_.consume(parse_operation(set_aside_.view(), taken_));
    if (is_subscribed(taken_)) return true;
  }
  return false;
}

wirebird_status session::take_pending(std::list<pending_status>::iterator which) {
  const pending_status taken = std::move(*which);
  pending_.erase(which);
  if (taken.reason) failure_ = *taken.reason;
  return taken.status;
}

/// A migration must not wait until a slow application has worked through its backlog.
wirebird_status session::read_ahead() {
  if (!migration_->is_due()) return WIREBIRD_OK;
  migration_->advance(is_idle());
  if (!migration_->has_server() && !migration_->has_failed()) return WIREBIRD_OK;
  const wirebird_status status = run(at_once, [this] { return !migration_; });
  return status == WIREBIRD_TIMEOUT || status == WIREBIRD_FULL ? WIREBIRD_OK : status;
}

wirebird_status session::next(clock::time_point end) {
  is_handling_ = false;
  if (link_) link_->io().send();
  if (migration_) [[unlikely]]
    if (const wirebird_status status = read_ahead(); status != WIREBIRD_OK) return status;
  for (;;) {
    if (!pending_.empty()) [[unlikely]]
      return take_pending(pending_.begin());
    if (!set_aside_.empty() && take_set_aside()) {
      is_handling_ = true;
      return WIREBIRD_OK;
    }
    if (has_drain_step() && continue_draining() == WIREBIRD_CLOSED) return WIREBIRD_CLOSED;
    const wirebird_status status = run(
        end, [this] { return !pending_.empty() || has_drain_step(); },
        [this](const operation& message) {
          return is_handling_ = is_ready() && is_subscribed(message);
        });
    if (is_handling_ || (status != WIREBIRD_OK && status != WIREBIRD_FULL)) return status;
  }
}

wirebird_status session::await_server(clock::time_point end) {
  return run(end, [this] { return is_ready(); });
}

wirebird_status session::request(protocol::message_view message, clock::time_point end) {
  if (set_aside_.size() >= settings_.receive_buffer_bytes) return WIREBIRD_FULL;
  if (!is_linked()) {
    // This sets no message aside, so the arguments may still point into the last one.
    const wirebird_status status = run(end, [this] { return is_linked(); });
    if (status != WIREBIRD_OK) return status;
  }
  const bool is_only_publish = !has_unconfirmed_publish_;
  // The denial of a mapped subject names the new subject. Only its place behind a PONG tells it
  // from the denial of an earlier message.
  const bool needs_ping = !is_only_publish && !inbox_.was_permitted(message.subject) &&
                          !(migration_ && migration_->is_holding()) &&
                          buffered_bytes() < settings_.send_buffer_bytes;
  request_ping_ = needs_ping ? link_->queue_ping() : 0;
  if (inbox_.prepare_for(message)) send_unsubscribe(inbox_.close());
  if (inbox_.begin_request(message.subject, is_only_publish))
    send_subscribe(inbox_.subscribe_line(), subscription_kind::inbox);
  message.reply = inbox_.reply_subject();
  if (publish(message, false) == WIREBIRD_FULL) return WIREBIRD_FULL;
  const wirebird_status status = await_reply(end, is_only_publish);
  if (status != WIREBIRD_OK || inbox_.end_request(received_->message))
    send_unsubscribe(inbox_.close());
  if (status != WIREBIRD_OK) return status;
  has_unconfirmed_publish_ = false;
  if (means_no_responders(received_->message)) return WIREBIRD_NO_RESPONDERS;
  if (received_->subscription != 0) {
    taken_ = *std::exchange(received_, &taken_);
    taken_.subscription = 0;
  }
  return status;
}

wirebird_status session::await_reply(clock::time_point end, bool is_only_publish) {
  for (unsigned errors = 1;; ++errors) {
    const wirebird_status status = run(
        end, [this] { return !is_linked(); },
        [this](const operation& reply) { return inbox_.is_answer(reply); });
    if (status == WIREBIRD_OK && !is_linked()) return WIREBIRD_DISCONNECTED;
    if (status != WIREBIRD_SERVER_ERROR) return status;
    const bool follows_pong = request_ping_ != 0 && link_->is_answered(request_ping_);
    const reply_inbox::denial denial = inbox_.classify(failure_.detail, follows_pong);
    if (denial == reply_inbox::denial::of_publish) has_unconfirmed_publish_ = !is_only_publish;
    if (denial != reply_inbox::denial::none) return status;
    if (pending_.size() < pending_errors_max) pending_.push_back({status, failure_});
    if (errors % operations_per_check == 0 && clock::now() >= end) return WIREBIRD_TIMEOUT;
  }
}

wirebird_status session::flush(clock::time_point end) {
  const auto error = std::ranges::find(pending_, WIREBIRD_SERVER_ERROR, &pending_status::status);
  if (error != pending_.end()) return take_pending(error);
  if (migration_ && end != at_once) {
    // Half of the time is left for the flush itself.
    const clock::time_point now = clock::now();
    const clock::duration extra = std::min(migration_->take_catch_up_time(), (end - now) / 2);
    const wirebird_status status = run(now + extra, [this] { return !migration_; });
    if (status != WIREBIRD_OK && status != WIREBIRD_TIMEOUT) return status;
  }
  const wirebird_status status = run(end, [this] {
    if (!is_ready() || (migration_ && !migration_->allows_flush())) return false;
    if (flush_ping_ == 0) flush_ping_ = link_->ping();
    return link_->is_answered(flush_ping_);
  });
  if (status != WIREBIRD_OK) return status;
  flush_ping_ = 0;
  has_unconfirmed_publish_ = false;
  return status;
}

wirebird_status session::send_some(clock::time_point end) {
  const std::size_t before = buffered_bytes();
  if (before == 0) return WIREBIRD_OK;
  link_->io().send();
  return run(end, [&] { return buffered_bytes() < before; });
}

wirebird_status session::drain() {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (!is_linked()) return close(failure_);
  if (drain_ != drain_step::none) return WIREBIRD_OK;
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

bool session::has_drain_step() const noexcept {
  return drain_ >= drain_step::unsubscribing && link_ && link_->is_answered(awaited_ping_);
}

wirebird_status session::continue_draining() {
  if (drain_ == drain_step::flushing) return close({cause::ended, "the client has drained"});
  // The application has had the last message. This confirms what it has published in response.
  awaited_ping_ = link_->ping();
  drain_ = drain_step::flushing;
  return WIREBIRD_OK;
}

void session::collect_awaited_events() {
  awaited_.clear();
  if (migration_) migration_->prepare_wait(awaited_, is_idle());
  if (link_)
    link_->prepare_wait(awaited_);
  else
    dialer_->prepare_wait(awaited_);
}

int session::prepare_wait() {
  if (state_ == state::closed || !pending_.empty() || !set_aside_.empty() || has_drain_step()) {
    awaited_.clear();
    awaited_.add(std::nullopt);
  } else {
    collect_awaited_events();
  }
  return descriptor_.arm(awaited_);
}

}  // namespace wirebird::client
