#include "control/server/workers/event_log.hh"

#include "control/config/duration.hh"
#include "control/server/log/shorten.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/worker/status_writer.hh"
#include "protocol/json_writer.hh"

#include <cstring>
#include <string>

#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr std::size_t name_bytes_max = 128;
constexpr std::size_t text_bytes_max = 33 * 1024;  ///< the longest line of the trace, and some room
constexpr unsigned waiting_events_max = 256;

const char* id_label(broker::link_class of, bool is_websocket, bool is_mqtt) noexcept {
  if (is_mqtt) return is_websocket ? "mid_ws:" : "mid:";
  if (of == broker::link_class::none) return is_websocket ? "wid:" : "cid:";
  if (of == broker::link_class::route) return "rid:";
  if (of == broker::link_class::gateway) return "gid:";
  return is_websocket ? "lid_ws:" : "lid:";
}

/// `ip:port - cid:7 - "v1.2:go:name" - `; the last part once CONNECT has arrived. A WebSocket
/// client has its X-Forwarded-For and a slash in front.
std::string prefix(const broker::client_identity& client) {
  const auto& [id, remote, name, lang, version, link, is_websocket, forwarded_for, is_mqtt] =
      client;
  std::string text;
  if (forwarded_for != nullptr) {
    const std::string address = to_string(*forwarded_for);
    text = forwarded_for->is_v4() ? address + "/" : "[" + address + "]/";
  }
  text += to_string(remote) + " - ";
  if (id != 0) text += id_label(link, is_websocket, is_mqtt) + std::to_string(id) + " - ";
  if (name.empty() && lang.empty() && version.empty()) return text;
  std::string said;
  if (!version.empty()) said.append("v").append(version);
  for (const std::string_view part : {lang, name})
    if (!part.empty()) said.append(said.empty() ? "" : ":").append(part);
  return text + broker::quoted(said) + " - ";
}

std::string connection_json(std::uint64_t id, const endpoint& remote, std::string_view name) {
  protocol::json_object_writer fields;
  fields.add_unless_zero("id", id);
  fields.add("remote", std::string_view(to_string(remote)));
  fields.add_if_set("name", name);
  return std::move(fields).finish();
}

std::string text_of(const broker::publisher_stall& stall) {
  return "publishers have waited " + config::to_text(stall.length) + " for this connection" +
         (stall.is_at_limit ? ", which is max_publisher_wait, and now continue" : "");
}

/// The words are nats-server's, which has no limit for the memory of all clients.
std::string text_of(const broker::slow_consumer& why) {
  if (why.limit_bytes != 0) return "MaxPending of " + std::to_string(why.limit_bytes) + " Exceeded";
  const std::string cause = why.deadline == duration::zero()
                                ? "the server is short of memory, and closes this connection"
                                : "WriteDeadline of " + config::to_text(why.deadline) + " exceeded";
  return cause + " with " + std::to_string(why.chunks) + " chunks of " + std::to_string(why.bytes) +
         " total bytes.";
}

}  // namespace

event_log::event_log(log& sink, line_limit& limit, event_feed& feed)
    : log_(sink),
      limit_(limit),
      feed_(feed),
      debug_(sink.debug_enabled()),
      events_(worker::events_bytes_max),
      bell_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  check(bell_.get() >= 0, "no eventfd");
}

void event_log::push(head event, const broker::client_identity& client,
                     std::string_view text) noexcept {
  event.client = client.id;
  event.remote = client.remote;
  if (client.forwarded_for != nullptr) event.forwarded_for = *client.forwarded_for;
  event.link = client.link;
  event.is_websocket = client.is_websocket;
  event.is_mqtt = client.is_mqtt;
  const std::string_view name = prefix_of(client.name, name_bytes_max);
  const std::string_view lang = prefix_of(client.lang, name_bytes_max);
  const std::string_view version = prefix_of(client.version, name_bytes_max);
  text = text.substr(0, text_bytes_max);
  event.name_bytes = static_cast<std::uint8_t>(name.size());
  event.lang_bytes = static_cast<std::uint8_t>(lang.size());
  event.version_bytes = static_cast<std::uint8_t>(version.size());
  event.text_bytes = static_cast<std::uint32_t>(text.size());
  const std::size_t size = sizeof event + name.size() + lang.size() + version.size() + text.size();
  const mutable_bytes room = events_.reserve(size);
  if (room.empty()) {
    dropped_.add();
    return;
  }
  std::uint8_t* at = room.data();
  std::memcpy(at, &event, sizeof event);
  at += sizeof event;
  for (const std::string_view part : {name, lang, version, text}) {
    if (part.empty()) continue;
    std::memcpy(at, part.data(), part.size());
    at += part.size();
  }
  events_.commit();
  events_.publish();
  if (!may_wait(event.what)) wake_main_thread();
}

/// A wake-up of the main thread and of control costs a fifth as much as a whole connection.
bool event_log::may_wait(kind what) noexcept {
  if ((what != kind::created && what != kind::closed) || debug_.load(std::memory_order_relaxed) ||
      ++routine_events_ % waiting_events_max == 0)
    return false;
  return will_be_polled();
}

bool event_log::will_be_polled() noexcept {
  // Either this reads false, or the turn whose write_all() sets it to false reads the event.
  return is_polled_.fetch_or(0) != 0;
}

void event_log::wake_main_thread() noexcept {
  if (has_rung_.exchange(true)) return;
  // Non-blocking. write() fails only if the count is at its maximum, and then it is readable
  // anyway.
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto written = ::write(bell_.get(), &one, sizeof one);
}

void event_log::on_client_created(const broker::client_identity& client) noexcept {
  if (tells_clients()) push({.what = kind::created}, client);
}

void event_log::on_client_closed(const broker::client_identity& client,
                                 broker::close_reason reason) noexcept {
  if (tells_clients()) push({.what = kind::closed, .reason = reason}, client);
}

void event_log::on_client_error(const broker::client_identity& client,
                                std::string_view text) noexcept {
  push({.what = kind::error}, client, shortened(text));
}

void event_log::on_refusal(const broker::client_identity& client, std::string_view text) noexcept {
  push({.what = kind::refusal}, client, shortened(text));
}

void event_log::on_slow_consumer(const broker::client_identity& client,
                                 const broker::slow_consumer& why) noexcept {
  push({.slow = why, .what = kind::slow_consumer}, client);
}

void event_log::on_publishers_stalled(const broker::client_identity& client,
                                      const broker::publisher_stall& stall) noexcept {
  push({.stall = stall, .what = kind::publishers_stalled}, client);
}

void event_log::on_account_client(const broker::session_summary& client,
                                  const broker::close_reason* why, instant now) noexcept {
  if (!feed_.is_watched() && !feed_.shows_global_account()) return;
  const bool has_failed = why != nullptr && broker::is_refused_login(*why);
  if (client.account == accounts::global_name && !has_failed && !feed_.shows_global_account())
    return;
  const protocol::plane::connection_row row = worker::row_of(client, why, now);
  if (feed_.clients.push(row, worker::details_of(client, row), client.was_announced) &&
      (feed_.has_account_limits() || !will_be_polled()))
    wake_main_thread();
}

void event_log::on_client_events_published(std::uint64_t number) noexcept {
  if (feed_.clients.confirm(number)) wake_main_thread();
}

void event_log::on_link_news(const broker::client_identity& link, std::string_view text) noexcept {
  push({.what = kind::link_news}, link, shortened(text));
}

void event_log::on_notice(std::string_view text) noexcept {
  push({.what = kind::notice}, {}, text);
}

void event_log::on_trace(const broker::client_identity& client, std::string_view text) noexcept {
  push({.what = kind::trace}, client, text);
}

void event_log::write_all(instant now) {
  std::uint64_t rings = 0;
  [[maybe_unused]] const auto taken = read(bell_.get(), &rings, sizeof rings);
  has_rung_.exchange(false);
  is_polled_.exchange(0);
  const std::uint64_t end = events_.arrived();
  if (events_.taken() != end) is_polled_.exchange(1);
  while (events_.taken() != end) {
    write(events_.front(), now);
    events_.pop();
    events_.acknowledge();
  }
  const std::uint64_t dropped = dropped_.value();
  if (dropped == dropped_told_) return;
  log_.warning(std::to_string(dropped - dropped_told_) + " events were not logged: too many");
  feed_.on_lost(dropped - dropped_told_);
  dropped_told_ = dropped;
}

void event_log::write(byte_view record, instant now) {
  head event;
  std::memcpy(&event, record.data(), sizeof event);
  std::string_view rest = as_text(record.subspan(sizeof event));
  const auto next = [&rest](std::size_t size) {
    const std::string_view part = rest.substr(0, size);
    rest.remove_prefix(size);
    return part;
  };
  const std::string_view name = next(event.name_bytes);
  const std::string_view lang = next(event.lang_bytes);
  const std::string_view version = next(event.version_bytes);
  const std::string text(next(event.text_bytes));
  const std::string client =
      prefix({event.client, event.remote, name, lang, version, event.link, event.is_websocket,
              event.forwarded_for ? &*event.forwarded_for : nullptr, event.is_mqtt});
  const auto tell = [&](log_level level, const std::string& line) {
    log_.about_client(level, line,
                      log_.is_json() ? connection_json(event.client, event.remote, name) : "");
  };
  switch (event.what) {
    case kind::created:
      tell(log_level::debug, client + "Client connection created");
      feed_.on_opened(event.client, event.remote, now);
      break;
    case kind::closed:
      tell(log_level::debug,
           client + "Client connection closed: " + std::string(to_string(event.reason)));
      feed_.on_closed(event.client, event.remote, to_string(event.reason), now);
      break;
    case kind::error:
    case kind::refusal:
      if (limit_.admit(event.client, client, now)) tell(log_level::error, client + text);
      break;
    case kind::slow_consumer:
      if (limit_.admit(event.client, client, now))
        tell(log_level::info, client + "Slow Consumer Detected: " + text_of(event.slow));
      feed_.on_slow_consumer(event.client, event.remote, text_of(event.slow), now);
      break;
    case kind::publishers_stalled:
      if (limit_.admit(event.client, client, now))
        tell(log_level::warning, client + "Publishers Stalled: " + text_of(event.stall));
      feed_.on_publishers_stalled(event.client, event.remote, name, text_of(event.stall),
                                  event.stall.length, now);
      break;
    case kind::notice: log_.warning(text); break;
    case kind::link_news: tell(log_level::info, client + text); break;
    case kind::trace: tell(log_level::trace, client + text); break;
  }
}

}  // namespace wirebird::agent
