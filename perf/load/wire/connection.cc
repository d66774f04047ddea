#include "perf/load/wire/connection.hh"

#include "perf/load/wire/wire.hh"

#include <array>
#include <cerrno>
#include <cstring>
#include <span>

#include <sys/resource.h>
#include <unistd.h>

namespace wirebird::load {

namespace {

constexpr std::size_t line_bytes_max = 65'536;

std::string error_text() {
  return std::strerror(errno);
}

std::unique_ptr<const handshake>& current_handshake() {
  static std::unique_ptr<const handshake> one;
  return one;
}

}  // namespace

void use_handshake(std::unique_ptr<const handshake> other) {
  current_handshake() = std::move(other);
}

descriptor::~descriptor() {
  if (number_ >= 0) ::close(number_);
}

connection::~connection() {
  if (number_ >= 0) the_wire().close(number_);
}

connection::connection(const std::string& host, const std::string& port)
    : number_(the_wire().connect(host, port)) {
  const handshake* const steps = current_handshake().get();
  if (steps != nullptr) steps->before_info(number_, {host, port});
  const std::string line = read_line();
  if (!line.starts_with("INFO")) {
    throw start_error("the server greets with \"" + line + "\" instead of INFO");
  }
  info_ = line.substr(4);
  if (steps != nullptr) credentials_ = steps->after_info(number_, {host, port}, info_);
}

void connection::set_up(std::string_view subscriptions, std::string_view login,
                        bool takes_headers) {
  std::string text = R"(CONNECT {"verbose":false,"pedantic":false,"lang":"c++","version":"0.2.0",)"
                     R"("name":"wirebird-bench","protocol":0)";
  if (const std::size_t colon = login.find(':'); colon != std::string_view::npos) {
    text.append(R"(,"user":")").append(login.substr(0, colon));
    text.append(R"(","pass":")").append(login.substr(colon + 1)).append("\"");
  } else if (!credentials_.empty()) {
    text.append(",").append(credentials_);
  }
  if (takes_headers) text += R"(,"headers":true)";
  text += "}\r\n";
  text += subscriptions;
  text += "PING\r\n";
  send_all(text);
  while (true) {
    const std::string line = read_line();
    if (line == "PONG") return;
    if (line == "PING") send_all("PONG\r\n");
    if (line.starts_with("INFO ")) info_ = line.substr(4);
    if (line.starts_with("-ERR")) throw start_error("the server says " + line);
  }
}

void connection::start() {
  the_wire().start(number_);
}

void connection::send_all(std::string_view text) {
  while (!text.empty()) {
    const ssize_t sent = the_wire().send(number_, text);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) throw start_error("setting up a connection: " + error_text());
    text.remove_prefix(static_cast<std::size_t>(sent));
  }
}

std::string connection::read_line() {
  std::string line;
  std::array<char, 1024> ahead{};
  while (line.size() < line_bytes_max) {
    const ssize_t seen = the_wire().receive(number_, ahead, true);
    if (seen < 0 && errno == EINTR) continue;
    if (seen == 0) throw start_error("the server closed a connection while it was set up");
    if (seen < 0) throw start_error("waiting for the server: " + error_text());
    const std::string_view text(ahead.data(), static_cast<std::size_t>(seen));
    const std::size_t end = text.find('\n');
    const std::size_t taken = end == std::string_view::npos ? text.size() : end + 1;
    if (the_wire().receive(number_, std::span(ahead).first(taken), false) !=
        static_cast<ssize_t>(taken)) {
      throw start_error("reading from the server: " + error_text());
    }
    line.append(ahead.data(), taken);
    if (end == std::string_view::npos) continue;
    while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) line.pop_back();
    return line;
  }
  throw start_error("the server sent a line of more than 64 KiB");
}

void allow_connections(std::uint64_t wanted) {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  constexpr std::uint64_t others = 32;
  if (files.rlim_cur < wanted + others) {
    throw start_error(std::to_string(wanted) + " connections, but this process may have only " +
                      std::to_string(files.rlim_cur) + " open files (ulimit -n)");
  }
}

}  // namespace wirebird::load
