#include "client/session.hh"

#include "protocol/headers.hh"

#include <algorithm>
#include <charconv>
#include <random>

namespace wirebird::client {

namespace {

/// The subscription for the replies to all requests.
constexpr std::uint64_t inbox_id = 0;
constexpr std::size_t request_digits = 16;
/// While input keeps coming, a wait checks its end only once for so many operations.
constexpr unsigned operations_per_check = 256;

/// Random, so that the clients of a failed server do not all return at once.
std::chrono::milliseconds reconnect_pause() {
  std::random_device random;
  return std::chrono::milliseconds(std::uniform_int_distribution(200, 600)(random));
}

std::string unsubscribe_line(std::uint64_t id) {
  return "UNSUB " + std::to_string(id) + "\r\n";
}

}  // namespace

bool means_no_responders(const protocol::message_view& reply) noexcept {
  return reply.body.empty() && protocol::headers(reply.headers).status() == "503";
}

session::session(connect_settings settings)
    : settings_(std::move(settings)), servers_(settings_.servers) {
  std::string causes;
  for (std::size_t left = servers_.size();;) {
    try {
      link_ = std::make_unique<connection>(servers_.next(), settings_);
      link_->establish();
      return;
    } catch (const failure& why) {
      causes.append(causes.empty() ? "" : "; ").append(why.what());
      if (--left == 0) throw failure(why.kind, causes);
    }
  }
}

wirebird_status session::run(clock::time_point end, auto is_done, auto wants) {
  using event = connection::event;
  for (unsigned count = 1;; ++count) {
    if (state_ == state::closed) return WIREBIRD_CLOSED;
    if (is_done()) return WIREBIRD_OK;
    if (set_aside_.size() >= settings_.receive_buffer_bytes) return WIREBIRD_FULL;
    event found = event::progress;
    try {
      found = state_ == state::connected ? link_->poll() : continue_reconnecting();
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
    }
    if (found != event::idle && count % operations_per_check != 0) continue;
    if (link_) link_->io().send();
    if (is_done()) return WIREBIRD_OK;
    if (end == at_once || clock::now() >= end) return WIREBIRD_TIMEOUT;
    if (found == event::idle) sleep_on(awaited_event(), std::min(end, deadline()));
  }
}

wirebird_status session::run(clock::time_point end, auto is_done) {
  return run(end, is_done, [](const operation&) { return false; });
}

wirebird_status session::publish(const protocol::message_view& message, bool more_follows) {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (!is_linked()) return WIREBIRD_DISCONNECTED;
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

void session::send_line(std::string_view line) {
  if (!is_linked()) return;
  flush_ping_ = 0;
  link_->io().write(line);
  link_->io().send();
}

void session::add_subscription(std::uint64_t id, std::string_view subject, std::string_view queue) {
  std::string line;
  protocol::append_subscribe(line, subject, queue, id);
  send_line(subscriptions_[id] = std::move(line));
}

wirebird_status session::subscribe(std::string_view subject, std::string_view queue,
                                   std::uint64_t& id) {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (drain_ != drain_step::none) throw failure(cause::invalid, "the client is draining");
  id = ++last_id_;
  add_subscription(id, subject, queue);
  return WIREBIRD_OK;
}

bool session::unsubscribe(std::uint64_t id) {
  if (id == inbox_id || subscriptions_.erase(id) == 0) return false;
  send_line(unsubscribe_line(id));
  return true;
}

bool session::is_subscribed(const operation& message) const {
  return message.subscription != inbox_id && subscriptions_.contains(message.subscription);
}

bool session::take_set_aside() {
  received_ = &taken_;
  while (!set_aside_.empty()) {
    set_aside_.consume(parse_operation(set_aside_.view(), taken_));
    if (is_subscribed(taken_)) return true;
  }
  return false;
}

wirebird_status session::next(clock::time_point end) {
  if (link_) link_->io().send();
  for (;;) {
    if (std::exchange(has_reconnected_, false)) return WIREBIRD_RECONNECTED;
    if (take_set_aside()) return WIREBIRD_OK;
    if (has_drain_step() && continue_draining() == WIREBIRD_CLOSED) return WIREBIRD_CLOSED;
    bool has_message = false;
    const wirebird_status status = run(
        end, [this] { return has_reconnected_ || has_drain_step(); },
        [&](const operation& message) {
          return has_message = state_ == state::connected && is_subscribed(message);
        });
    if (has_message || (status != WIREBIRD_OK && status != WIREBIRD_FULL)) return status;
  }
}

wirebird_status session::await_server(clock::time_point end) {
  return run(end, [this] { return state_ == state::connected; });
}

wirebird_status session::request(protocol::message_view message, clock::time_point end) {
  if (!subscriptions_.contains(inbox_id)) {
    const std::string inbox = settings_.new_inbox();
    reply_subject_ = inbox + '.' + std::string(request_digits, '_');
    add_subscription(inbox_id, inbox + ".*", "");
  }
  if (set_aside_.size() >= settings_.receive_buffer_bytes) return WIREBIRD_FULL;
  // This sets no message aside, so the arguments may still point into the last one.
  wirebird_status status = run(end, [this] { return is_linked(); });
  if (status != WIREBIRD_OK) return status;
  char* const digits = &reply_subject_[reply_subject_.size() - request_digits];
  std::to_chars(digits, digits + request_digits, ++requests_, 16);
  message.reply = reply_subject_;
  if (publish(message, false) == WIREBIRD_FULL) return WIREBIRD_FULL;
  status = run(
      end, [this] { return !is_linked(); },
      [this](const operation& reply) {
        return reply.subscription == inbox_id && reply.message.subject == reply_subject_;
      });
  if (status != WIREBIRD_OK) return status;
  if (!is_linked()) return WIREBIRD_DISCONNECTED;
  return means_no_responders(received_->message) ? WIREBIRD_NO_RESPONDERS : WIREBIRD_OK;
}

wirebird_status session::flush(clock::time_point end) {
  if (const wirebird_status status = await_server(end); status != WIREBIRD_OK) return status;
  if (flush_ping_ == 0) flush_ping_ = link_->ping();
  const wirebird_status status = run(end, [this] { return link_->is_answered(flush_ping_); });
  if (status == WIREBIRD_OK) flush_ping_ = 0;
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
  for (const auto& each : subscriptions_)
    if (each.first != inbox_id) link_->io().write(unsubscribe_line(each.first));
  awaited_ping_ = link_->ping();
  state_ = state::connected;
  drain_ = drain_step::unsubscribing;
  return WIREBIRD_OK;
}

bool session::has_drain_step() const noexcept {
  return drain_ != drain_step::none && link_ && link_->is_answered(awaited_ping_);
}

wirebird_status session::continue_draining() {
  if (drain_ == drain_step::flushing) return close({cause::ended, "the client has drained"});
  // The application has had the last message. This confirms what it has published in response.
  awaited_ping_ = link_->ping();
  drain_ = drain_step::flushing;
  return WIREBIRD_OK;
}

wirebird_status session::close(const failure& why) {
  failure_ = why;
  link_.reset();
  state_ = state::closed;
  return WIREBIRD_CLOSED;
}

wirebird_status session::drop(const failure& why) {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  const clock::time_point now = clock::now();
  const bool was_connected = state_ == state::connected;
  if (was_connected) {
    servers_.learn_from(*link_);
    attempts_ = 0;
    reconnect_end_ = now + settings_.reconnect_time;
  } else if (now >= reconnect_end_) {
    return close({why.kind, std::string("cannot reconnect: ") + why.what()});
  }
  failure_ = why;
  link_.reset();
  flush_ping_ = 0;
  has_reconnected_ = false;
  state_ = now < reconnect_end_ && drain_ == drain_step::none ? state::reconnecting : state::closed;
  next_attempt_ = attempts_++ % servers_.size() == 0 ? now + reconnect_pause() : now;
  return was_connected ? WIREBIRD_DISCONNECTED : WIREBIRD_OK;
}

connection::event session::continue_reconnecting() {
  if (!link_) {
    if (clock::now() < next_attempt_) return connection::event::idle;
    link_ = std::make_unique<connection>(servers_.next(), settings_);
  }
  const connection::event found = link_->poll();
  if (state_ == state::reconnecting && link_->is_established()) {
    for (const auto& each : subscriptions_) link_->io().write(each.second);
    awaited_ping_ = link_->ping();
    state_ = state::resubscribing;
  } else if (state_ == state::resubscribing && link_->is_answered(awaited_ping_)) {
    state_ = state::connected;
    has_reconnected_ = true;
  }
  return found;
}

std::optional<pollfd> session::awaited_event() {
  if (link_) return link_->io().prepare_wait();
  return pollfd{-1, 0, 0};
}

clock::time_point session::deadline() const noexcept {
  return link_ ? link_->deadline() : next_attempt_;
}

int session::prepare_wait() {
  const bool has_result =
      state_ == state::closed || has_reconnected_ || !set_aside_.empty() || has_drain_step();
  return descriptor_.arm(has_result ? std::nullopt : awaited_event(), deadline());
}

}  // namespace wirebird::client
