#include "client/session.hh"

#include "client/dispatcher.hh"
#include "client/server_errors.hh"

#include <algorithm>
#include <utility>

namespace wirebird::client {

namespace {

/// While input keeps coming, a wait checks its end only once for so many operations.
constexpr unsigned operations_per_check = 256;
/// A program that only makes requests never takes the errors about its other operations.
constexpr std::size_t pending_errors_max = 1024;
/// Under a flood, a call times out if its reply is not within so many times `operations_per_check`.
constexpr int overdue_rounds_max = 256;

}  // namespace

session::session(connect_settings settings)
    : settings_(std::move(settings)), servers_(settings_), inbox_(settings_) {
  if (settings_.connects_in_background)
    connect_in_background();
  else
    link_ = dialer::connect(servers_, settings_);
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
      set_aside(message);
    } else if (found == event::error) {
      if (accept_error()) return WIREBIRD_SERVER_ERROR;
    } else if (found == event::progress) {
      if (calls_ && link_) calls_->on_pong();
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

[[gnu::noinline]] void session::set_aside(const operation& message) {
  if (is_subscribed(message) && (!calls_ || calls_->on_arrival(message)))
    set_aside_.append(message.bytes);
}

[[gnu::noinline]] bool session::accept_error() {
  const std::string_view text = link_->last().text;
  // Behind this PONG, the server has only the blocking request to answer.
  const bool follows_calls = request_ping_ != 0 && link_->is_answered(request_ping_);
  if (calls_ && !(follows_calls && is_about_publish(text)) && calls_->take_error(text))
    return false;
  failure_ = refusal(text);
  return true;
}

void session::keep_error(const failure& why) {
  if (pending_.size() < pending_errors_max) pending_.push_back({WIREBIRD_SERVER_ERROR, why});
}

wirebird_status session::take_kept_error() {
  const auto error = std::ranges::find(pending_, WIREBIRD_SERVER_ERROR, &pending_status::status);
  return error != pending_.end() ? take_pending(error) : WIREBIRD_OK;
}

wirebird_status session::publish(const protocol::message_view& message, bool more_follows) {
  unconfirmed_ = unconfirmed::messages;
  if (state_ != state::connected) [[unlikely]] {
    if (!is_linked()) return link_status();
    if (migration_) migration_->advance_without_waiting();
    if (is_holding()) return hold(message);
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

bool session::find_subscription(std::uint64_t id) noexcept {
  if (!subscriptions_.contains(id)) return false;
  latest_id_ = id;
  return true;
}

bool session::is_reply_to_call(const operation& message) {
  if (!calls_ || !calls_->is_reply(message)) return false;
  latest_id_ = message.subscription;
  return true;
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

[[gnu::always_inline]] inline wirebird_status session::next_message(clock::time_point end,
                                                                    auto is_interrupted) {
  is_handling_ = false;
  if (migration_) [[unlikely]]
    if (const wirebird_status status = read_ahead(); status != WIREBIRD_OK) return status;
  for (;;) {
    if (!pending_.empty()) [[unlikely]]
      return take_pending(pending_.begin());
    if (is_interrupted()) return WIREBIRD_TIMEOUT;
    if (!set_aside_.empty() && take_set_aside()) {
      is_handling_ = true;
      return WIREBIRD_OK;
    }
    if (has_drain_step() && continue_draining() == WIREBIRD_CLOSED) return WIREBIRD_CLOSED;
    const wirebird_status status = run(
        end,
        [this, is_interrupted] {
          return !pending_.empty() || has_drain_step() || is_interrupted();
        },
        [this](const operation& message) {
          return is_handling_ = is_ready() && is_subscribed(message);
        });
    if (is_handling_ || (status != WIREBIRD_OK && status != WIREBIRD_FULL)) return status;
  }
}

wirebird_status session::next(clock::time_point end) {
  if (calls_) return next_event(end);
  if (link_) link_->io().send();
  return next_message(end, [] { return false; });
}

[[gnu::noinline]] wirebird_status session::next_event(clock::time_point end) {
  dispatcher& all = *calls_;
  if (link_) link_->io().send_unless_deferred();
  for (unsigned count = 1;; ++count) {
    if (const clock::time_point due = all.deadline(); due != clock::time_point::max()) {
      if (const clock::time_point now = clock::now(); now >= due) {
        if (const wirebird_status status = read_overdue(now); status != WIREBIRD_OK) return status;
        all.advance(now);
      }
    }
    // A call of a reader may end here, and change the deadline.
    if (const auto event = all.may_have_event() ? all.take_event() : std::nullopt) {
      is_handling_ = true;
      return *event;
    }
    const bool was_linked = is_linked();
    const clock::time_point pause_end = end == at_once ? end : std::min(end, all.deadline());
    const auto is_interrupted = [&] { return all.may_have_event() || is_linked() != was_linked; };
    const wirebird_status status = next_message(pause_end, is_interrupted);
    if (status == WIREBIRD_OK) {
      if (const auto event = all.take_message(*received_)) return *event;
      if (count % operations_per_check != 0) continue;
    } else if (status == WIREBIRD_TIMEOUT) {
      if (is_interrupted()) continue;
    } else {
      // The end of the client comes after the outcomes of its calls.
      if (status == WIREBIRD_CLOSED && (all.may_have_event() || !set_aside_.empty())) continue;
      return status;
    }
    if (end == at_once || clock::now() >= end) return WIREBIRD_TIMEOUT;
  }
}

/// A reply that has arrived in time counts, even if the application has been busy since then.
wirebird_status session::read_overdue(clock::time_point now) {
  for (int round = 0; round < overdue_rounds_max; ++round) {
    const std::size_t before = set_aside_.size();
    const wirebird_status status = run(at_once, [&] { return calls_->input_deadline() > now; });
    if (status == WIREBIRD_OK || status == WIREBIRD_FULL || status == WIREBIRD_CLOSED) break;
    if (status == WIREBIRD_SERVER_ERROR)
      keep_error(failure_);
    else if (status != WIREBIRD_TIMEOUT)
      return status;
    else if (set_aside_.size() == before)
      break;
  }
  return WIREBIRD_OK;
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
  const bool is_only_publish = unconfirmed_ == unconfirmed::nothing;
  // The denial of a mapped subject names the new subject. Only its place behind a PONG tells it
  // from the denial of an earlier message.
  const bool is_doubtful = (!is_only_publish && !inbox_.was_permitted(message.subject)) ||
                           (calls_ && calls_->denials().has_unconfirmed());
  const bool needs_ping =
      is_doubtful && !is_holding() && buffered_bytes() < settings_.send_buffer_bytes;
  request_ping_ = needs_ping ? link_->queue_ping() : 0;
  if (inbox_.prepare_for(message)) send_unsubscribe(inbox_.close());
  if (inbox_.begin_request(message.subject, is_only_publish))
    send_subscribe(inbox_.subscribe_line(), subscription_kind::inbox);
  message.reply = inbox_.reply_subject();
  const bool is_sent = publish(message, false) != WIREBIRD_FULL;
  const wirebird_status status = is_sent ? await_reply(end, is_only_publish) : WIREBIRD_FULL;
  request_ping_ = 0;
  if (!is_sent) return status;
  if (status != WIREBIRD_OK || inbox_.end_request(received_->message))
    send_unsubscribe(inbox_.close());
  if (status != WIREBIRD_OK) return status;
  unconfirmed_ = unconfirmed::nothing;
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
    if (denial == reply_inbox::denial::of_publish && is_only_publish)
      unconfirmed_ = unconfirmed::nothing;
    if (denial != reply_inbox::denial::none) return status;
    keep_error(failure_);
    if (errors % operations_per_check == 0 && clock::now() >= end) return WIREBIRD_TIMEOUT;
  }
}

wirebird_status session::flush(clock::time_point end) {
  if (const wirebird_status status = take_kept_error(); status != WIREBIRD_OK) return status;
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
    return link_->is_answered(flush_ping_) && !(calls_ && calls_->denials().holds_errors());
  });
  if (status != WIREBIRD_OK) return status;
  flush_ping_ = 0;
  unconfirmed_ = unconfirmed::nothing;
  return take_kept_error();
}

wirebird_status session::send_some(clock::time_point end) {
  const std::size_t before = buffered_bytes();
  if (before == 0) return WIREBIRD_OK;
  link_->io().send();
  return run(end, [&] { return buffered_bytes() < before; });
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
  if (state_ == state::closed || !pending_.empty() || !set_aside_.empty() || has_drain_step() ||
      (calls_ && calls_->may_have_event())) {
    awaited_.clear();
    awaited_.add(std::nullopt);
  } else {
    collect_awaited_events();
    if (calls_) awaited_.add(calls_->deadline());
  }
  return descriptor_.arm(awaited_);
}

}  // namespace wirebird::client
