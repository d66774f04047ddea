#include "control/commands/connect/connection.hh"

#include <algorithm>
#include <array>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <utility>

#include <poll.h>

namespace wirebird::commands {

namespace {

constexpr std::size_t out_bytes_max = 64 * 1024;
/// The session's own wait needs fewer system calls than its descriptor, but no signal ends it.
constexpr std::chrono::milliseconds direct_wait_time{20};

/// Blanks and line ends would be read as other words of the protocol.
void require_word(std::string_view what, std::string_view word) {
  if (word.find_first_of(" \t\r\n") != word.npos)
    throw failure(std::string(what) + " \"" + std::string(word) + "\" has blanks", exit_usage);
}

failure command_failure(const client::failure& why) {
  return failure(terminal_text(why.what()),
                 why.kind == client::cause::timeout ? exit_timeout : exit_failure);
}

client::session open_session(connect_settings settings, std::optional<double> reconnect_seconds) {
  if (!reconnect_seconds) settings.ping_interval = client::forever;
  const double seconds = reconnect_seconds.value_or(0);
  settings.reconnect_time =
      seconds > 0 ? end_after(seconds) - client::clock::now() : client::clock::duration{};
  settings.receive_buffer_bytes = SIZE_MAX;
  settings.needs_all_subscriptions = true;
  settings.on_doubtful_port = [](const std::string& warning) {
    std::fprintf(stderr, "wirebird: warning: %s\n", terminal_text(warning).c_str());
  };
  try {
    return client::session(std::move(settings));
  } catch (const client::failure& why) {
    if (why.kind == client::cause::protocol && why.detail.starts_with("HTTP/"))
      throw http_port_failure(terminal_text(why.what()));
    throw command_failure(why);
  }
}

}  // namespace

bool message::means_no_responders() const {
  return client::means_no_responders(view());
}

connection::connection(connect_settings settings)
    : timeout_(settings.timeout), session_(open_session(std::move(settings), std::nullopt)) {}

connection::connection(connect_settings settings, double reconnect_seconds)
    : timeout_(settings.timeout),
      session_(open_session(std::move(settings), reconnect_seconds)),
      reconnect_seconds_(reconnect_seconds) {}

void connection::publish(std::string_view subject, std::string_view reply, std::string_view headers,
                         std::string_view body) {
  require_word("subject", subject);
  for (int attempt = 0; attempt < 2; ++attempt) {
    wirebird_status status = session_.publish({subject, reply, headers, body}, true);
    // After a failed write, this also reads what the server has said about it.
    if (status == WIREBIRD_DISCONNECTED || session_.buffered_bytes() > out_bytes_max)
      status = send_all();
    if (status == WIREBIRD_OK) return;
    if (!recover(status, end_after(0))) break;
  }
  throw command_failure(session_.last_failure());
}

void connection::subscribe(std::string_view subject, std::string_view queue, std::uint64_t limit) {
  require_word("subject", subject);
  require_word("queue group", queue);
  std::uint64_t id = 0;
  if (session_.subscribe(subject, queue, id, limit) != WIREBIRD_OK)
    throw command_failure(session_.last_failure());
}

void connection::extend_limit(const message& ignored, std::string_view subject,
                              std::string_view queue) {
  if (is_draining_) return;
  if (has_used_up_limit_) static_cast<void>(session_.unsubscribe(ignored.subscription));
  subscribe(subject, queue, 1);
}

void connection::drain() {
  is_draining_ = true;
  is_interrupted_ = false;
  interruption_ = -1;
  static_cast<void>(session_.drain());  // next() reports a failure
}

void connection::interrupt_by(int descriptor, std::function<void()> before_sleep) {
  interruption_ = descriptor;
  before_sleep_ = std::move(before_sleep);
}

wirebird_status connection::wait(wirebird_status (client::session::*poll)(clock::time_point),
                                 clock::time_point end) {
  if (!before_sleep_) return (session_.*poll)(end);
  for (;;) {
    wirebird_status status = (session_.*poll)(client::session::at_once);
    if (status != WIREBIRD_TIMEOUT) return status;
    before_sleep_();
    status = (session_.*poll)(std::min(end, clock::now() + direct_wait_time));
    if (status != WIREBIRD_TIMEOUT || clock::now() >= end) return status;
    std::array<pollfd, 2> events{
        {{session_.prepare_wait(), POLLIN, 0}, {interruption_, POLLIN, 0}}};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - clock::now());
    ::poll(events.data(), events.size(),
           static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX)));
    is_interrupted_ = events[1].revents != 0;
    if (is_interrupted_) return status;
  }
}

wirebird_status connection::send_all() {
  wirebird_status status = WIREBIRD_OK;
  while (status == WIREBIRD_OK && session_.buffered_bytes() > 0)
    status = session_.send_some(clock::now() + timeout_);
  if (status != WIREBIRD_TIMEOUT) return status;
  return session_.drop(
      {client::cause::ended, "the connection has ended: the server does not read"});
}

void connection::flush() {
  wirebird_status status = send_all();
  if (status == WIREBIRD_OK) status = session_.flush(clock::now() + timeout_);
  if (status == WIREBIRD_TIMEOUT) throw failure("the server does not answer", exit_timeout);
  if (status != WIREBIRD_OK) throw command_failure(session_.last_failure());
}

const protocol::message_view* connection::next_view(clock::time_point end) {
  if (is_draining_) end = clock::now() + timeout_;
  for (;;) {
    wirebird_status status = send_all();
    if (status == WIREBIRD_OK) status = wait(&client::session::next, end);
    if (status == WIREBIRD_TIMEOUT && is_draining_)
      throw failure("the server does not answer", exit_timeout);
    if (status == WIREBIRD_TIMEOUT || (status == WIREBIRD_CLOSED && is_draining_)) return nullptr;
    if (status == WIREBIRD_OK) break;
    if (status != WIREBIRD_RECONNECTED && !recover(status, end)) return nullptr;
  }
  has_used_up_limit_ = session_.count_message(session_.received().subscription);
  return &session_.received().message;
}

std::optional<message> connection::next(clock::time_point end) {
  const protocol::message_view* const one = next_view(end);
  if (one == nullptr) return std::nullopt;
  return message{std::string(one->subject), std::string(one->reply), std::string(one->headers),
                 std::string(one->body), session_.received().subscription};
}

bool connection::recover(wirebird_status status, clock::time_point end) {
  const client::failure& latest = session_.last_failure();
  if (status != WIREBIRD_DISCONNECTED || !reconnect_seconds_ ||
      latest.kind == client::cause::protocol)
    throw command_failure(latest);
  if (*reconnect_seconds_ <= 0 || is_draining_) throw failure(terminal_text(latest.what()));
  std::fprintf(stderr, "wirebird: %s; reconnecting\n", terminal_text(latest.what()).c_str());
  // Another server may permit the subscriptions that this one refuses.
  while ((status = wait(&client::session::await_server, end)) == WIREBIRD_SERVER_ERROR)
    session_.drop(latest);
  if (is_interrupted_) return false;
  if (status != WIREBIRD_OK)
    throw failure((status == WIREBIRD_TIMEOUT ? "cannot reconnect: " : "") +
                  terminal_text(latest.what()));
  std::fprintf(stderr, "wirebird: reconnected to %s\n",
               terminal_text(current().server().text()).c_str());
  return true;
}

connection::clock::time_point end_after(double seconds) {
  constexpr double most = 1e9;
  const auto length = std::chrono::duration<double>(seconds > 0 ? std::min(seconds, most) : most);
  return connection::clock::now() + std::chrono::duration_cast<connection::clock::duration>(length);
}

}  // namespace wirebird::commands
