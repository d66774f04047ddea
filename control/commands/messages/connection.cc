#include "control/commands/messages/connection.hh"

#include "control/commands/command_line.hh"
#include "protocol/headers.hh"
#include "protocol/json_writer.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <memory>
#include <random>
#include <utility>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::commands {

namespace {

constexpr std::size_t out_bytes_max = 64 * 1024;

/// Replaces %XX.
std::string decoded(std::string_view text) {
  std::string made;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned value = 0;
    const char* const digits = text.data() + i + 1;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(digits, digits + 2, value, 16).ptr == digits + 2) {
      made += static_cast<char>(value);
      i += 2;
    } else {
      made += text[i];
    }
  }
  return made;
}

[[noreturn]] void fail_with(int error) {
  throw failure(std::string("the connection has ended: ") + std::strerror(error));
}

/// Blanks and line ends would be read as other words of the protocol.
void require_word(std::string_view what, std::string_view word) {
  if (word.find_first_of(" \t\r\n") != word.npos)
    throw failure(std::string(what) + " \"" + std::string(word) + "\" has blanks", exit_usage);
}

}  // namespace

bool message::means_no_responders() const {
  return body.empty() && protocol::headers(headers).status() == "503";
}

server_url server_url::parse(std::string_view text) {
  std::string_view rest = text;
  if (const std::size_t scheme = rest.find("://"); scheme != rest.npos) {
    if (rest.substr(0, scheme) != "nats") throw failure("TLS is not supported yet", exit_usage);
    rest.remove_prefix(scheme + 3);
  }
  rest = rest.substr(0, rest.find('/'));
  const std::size_t at = rest.rfind('@');
  const std::string_view user_info = at == rest.npos ? "" : rest.substr(0, at);
  if (at != rest.npos) rest.remove_prefix(at + 1);
  const std::size_t colon = rest.rfind(':');
  const bool has_port = colon != rest.npos && rest.find(']', colon) == rest.npos;
  std::string_view host = rest.substr(0, has_port ? colon : rest.npos);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return {std::string(user_info), std::string(host),
          has_port ? std::string(rest.substr(colon + 1)) : "4222"};
}

connection::connection(const server_url& to, std::chrono::seconds patience) : patience_(patience) {
  open(to.host, to.port);
  try {
    log_in(to.user_info);
  } catch (...) {
    close(socket_);  // no destructor runs
    throw;
  }
}

connection::~connection() {
  close(socket_);
}

void connection::open(const std::string& host, const std::string& port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string place = host + ":" + port;
  if (const int why = getaddrinfo(host.c_str(), port.c_str(), &wanted, &found); why != 0)
    throw failure("cannot look up " + place + ": " + gai_strerror(why));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> all(found, &freeaddrinfo);
  int error = 0;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    socket_ = socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC, 0);
    const timeval longest{patience_.count(), 0};
    const int on = 1;
    setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &longest, sizeof longest);  // connect(), too
    setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (connect(socket_, one->ai_addr, one->ai_addrlen) == 0) return;
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    close(std::exchange(socket_, -1));
  }
  throw failure("cannot connect to " + place + ": " + std::strerror(error));
}

void connection::log_in(std::string_view user_info) {
  const auto end = clock::now() + patience_;
  while (!is_greeted_)
    if (!receive(end)) throw failure("the server does not speak", exit_timeout);
  if (info_.tls_required) throw failure("the server requires TLS, which this command cannot use");
  protocol::json_object_writer options;
  options.add("verbose", false);
  options.add("pedantic", false);
  options.add("lang", std::string_view("wirebird"));
  options.add("name", std::string_view("wirebird-client"));
  options.add("protocol", std::int64_t{1});
  options.add("headers", true);
  options.add("no_responders", true);
  if (const std::size_t colon = user_info.find(':'); colon != user_info.npos) {
    options.add("user", std::string_view(decoded(user_info.substr(0, colon))));
    options.add("pass", std::string_view(decoded(user_info.substr(colon + 1))));
  } else if (!user_info.empty()) {
    options.add("auth_token", std::string_view(decoded(user_info)));
  }
  out_ = "CONNECT " + std::move(options).finish() + "\r\n";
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
  for (std::string_view rest = out_; !rest.empty();) {
    const ssize_t sent = send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) {
      const int error = errno;
      static_cast<void>(receive(clock::now()));  // the server may have said why
      fail_with(error);
    }
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  out_.clear();
}

void connection::flush() {
  out_ += protocol::ping_line;
  ++pongs_missing_;
  send_all();
  const auto end = clock::now() + patience_;
  while (pongs_missing_ > 0)
    if (!receive(end)) throw failure("the server does not answer", exit_timeout);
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
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - clock::now()).count();
  constexpr std::int64_t longest_ms = 60'000;
  pollfd waited{socket_, POLLIN, 0};
  if (poll(&waited, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, longest_ms))) <= 0)
    return left > longest_ms;
  std::array<char, 64 * 1024> input{};
  const ssize_t size = recv(socket_, input.data(), input.size(), 0);
  if (size < 0) fail_with(errno);
  if (size == 0) throw failure("the server has closed the connection");
  take({input.data(), static_cast<std::size_t>(size)});
  return true;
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
      case protocol::event::err:
        throw failure("the server says: " + std::string(reader_.parser().err().text));
      case protocol::event::error: throw failure("the server does not speak NATS");
      default: break;
    }
  }
}

std::string new_id() {
  constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::random_device random;
  std::uniform_int_distribution<std::size_t> any(0, digits.size() - 1);
  std::string name;
  for (int i = 0; i < 22; ++i) name += digits[any(random)];
  return name;
}

std::string new_inbox() {
  return "_INBOX." + new_id();
}

}  // namespace wirebird::commands
