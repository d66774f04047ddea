#include "control/commands/connect/connection.hh"

#include "control/commands/connect/login.hh"
#include "protocol/headers.hh"
#include "protocol/json_writer.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace wirebird::commands {

namespace {

constexpr std::size_t out_bytes_max = 64 * 1024;

/// Blanks and line ends would be read as other words of the protocol.
void require_word(std::string_view what, std::string_view word) {
  if (word.find_first_of(" \t\r\n") != word.npos)
    throw failure(std::string(what) + " \"" + std::string(word) + "\" has blanks", exit_usage);
}

[[noreturn]] void fail_for_server_error(std::string_view text) {
  const std::string why = "the server says: " + terminal_text(text);
  // After these, a new connection can succeed.
  for (const char* cause : {"Stale Connection", "Slow Consumer", "Authentication Expired"})
    if (text.find(cause) != text.npos) throw connection_lost(why);
  throw failure(why);
}

}  // namespace

bool message::means_no_responders() const {
  return body.empty() && protocol::headers(headers).status() == "503";
}

connection::connection(const server_url& to, const connect_settings& settings,
                       std::chrono::seconds timeout)
    : timeout_(timeout), transport_(to, timeout) {
  if (settings.tls_first) transport_.start_tls(to, settings.tls);
  const auto end = clock::now() + timeout_;
  while (!is_greeted_)
    if (!receive(end))
      throw failure(std::string("the server does not speak; this may not be its client port") +
                        (settings.tls_first ? "" : ", or it may need --tlsfirst"),
                    exit_timeout);
  const bool wants_tls = to.demands_tls || settings.tls != control::tls_files{};
  if (!settings.tls_first && (wants_tls || info_.tls_required)) {
    if (!info_.tls_required && !info_.tls_available)
      throw failure(to.text() + " does not offer TLS");
    transport_.start_tls(to, settings.tls);
    // What followed INFO in clear text may be forged.
    reader_ = control::server_reader();
    received_.clear();
  }
  log_in(to, settings);
}

void connection::log_in(const server_url& to, const connect_settings& settings) {
  protocol::json_object_writer options;
  options.add("verbose", false);
  options.add("pedantic", false);
  options.add("tls_required", transport_.is_secure());
  options.add("lang", std::string_view("wirebird"));
  options.add("name", std::string_view(settings.name));
  options.add("protocol", std::int64_t{1});
  options.add("headers", true);
  options.add("no_responders", true);
  add_login(options, settings.login, to, info_.nonce);
  protocol::append_connect(out_, std::move(options).finish());
  flush();
}

void connection::publish(std::string_view subject, std::string_view reply, std::string_view headers,
                         std::string_view body) {
  require_word("subject", subject);
  control::append_publish(out_,
                          {.subject = subject, .reply = reply, .headers = headers, .body = body});
  if (out_.size() > out_bytes_max) send_all();
}

void connection::subscribe(std::string_view subject, std::string_view queue) {
  require_word("subject", subject);
  require_word("queue group", queue);
  control::append_subscribe(out_, subject, queue, ++subscriptions_);
}

void connection::send_all() {
  try {
    transport_.send(std::exchange(out_, {}));
  } catch (const connection_lost&) {
    if (!std::exchange(has_failed_, true))
      static_cast<void>(receive(clock::now()));  // the server may have said why
    throw;
  }
}

void connection::flush() {
  out_ += protocol::ping_line;
  ++pongs_missing_;
  send_all();
  const auto end = clock::now() + timeout_;
  while (pongs_missing_ > 0)
    if (!receive(end)) throw connection_lost("the server does not answer", exit_timeout);
}

std::optional<message> connection::next(clock::time_point end) {
  send_all();
  while (received_.empty())
    if (!receive(end)) return std::nullopt;
  message first = std::move(received_.front());
  received_.pop_front();
  return first;
}

bool connection::receive(clock::time_point end) {
  std::array<char, 64 * 1024> input{};
  const std::size_t size = transport_.receive(input, end);
  take({input.data(), size});
  return size > 0;
}

void connection::take(std::string_view input) {
  for (;;) {
    switch (reader_.next(input)) {
      case protocol::event::need_more: return;
      case protocol::event::info:
        info_ = {};
        static_cast<void>(protocol::read_info(reader_.parser().json().json, info_));
        is_greeted_ = true;
        break;
      case protocol::event::ping:
        out_ += protocol::pong_line;
        send_all();
        break;
      case protocol::event::pong: pongs_missing_ -= pongs_missing_ > 0 ? 1 : 0; break;
      case protocol::event::message: {
        const control::message_view whole = reader_.message();
        received_.push_back({.subject = std::string(whole.subject),
                             .reply = std::string(whole.reply),
                             .headers = std::string(whole.headers),
                             .body = std::string(whole.body)});
        break;
      }
      case protocol::event::err: fail_for_server_error(reader_.parser().err().text);
      case protocol::event::error: throw failure("the server does not speak NATS");
      default: break;
    }
  }
}

connection::clock::time_point end_after(double seconds) {
  constexpr double most = 1e9;
  const auto length = std::chrono::duration<double>(seconds > 0 ? std::min(seconds, most) : most);
  return connection::clock::now() + std::chrono::duration_cast<connection::clock::duration>(length);
}

}  // namespace wirebird::commands
