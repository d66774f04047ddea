#pragma once

#include "perf/load/wire/open_files.hh"

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace wirebird::faults {

/// A socket that a scenario tunes and misuses itself. Until start(), each call waits for up to
/// 10 s, and throws a load::start_error.
class raw_connection {
 public:
  raw_connection(const std::string& host, const std::string& port) {
    addrinfo* found = nullptr;
    if (const int error = getaddrinfo(host.c_str(), port.c_str(), nullptr, &found); error != 0)
      throw load::start_error(host + ": " + gai_strerror(error));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, &freeaddrinfo);
    socket_ = load::descriptor(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval limit{10, 0};
    const int yes = 1;
    setsockopt(number(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(number(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    setsockopt(number(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    if (::connect(number(), found->ai_addr, found->ai_addrlen) != 0)
      throw_errno("no server at " + host + ":" + port);
    if (!read_line().starts_with("INFO")) throw load::start_error("the server sends no INFO");
  }

  /// Sends CONNECT and the SUB lines, and waits for the PONG behind them.
  void set_up(std::string_view subscriptions) {
    send_all("CONNECT {\"verbose\":false,\"pedantic\":false}\r\n" + std::string(subscriptions) +
             "PING\r\n");
    for (std::string line; (line = read_line()) != "PONG\r\n";) {
      if (line == "PING\r\n") send_all("PONG\r\n");
      if (line.starts_with("-ERR"))
        throw load::start_error("the server says " + line.substr(0, line.size() - 2));
    }
  }
  void start() { fcntl(number(), F_SETFL, fcntl(number(), F_GETFL) | O_NONBLOCK); }
  [[nodiscard]] int number() const { return socket_.number(); }

 private:
  [[noreturn]] static void throw_errno(const std::string& what) {
    throw load::start_error(what + ": " + std::strerror(errno));
  }
  void send_all(std::string_view text) {
    while (!text.empty()) {
      const ssize_t sent = ::send(number(), text.data(), text.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno != EINTR) throw_errno("setting up a connection");
      if (sent > 0) text.remove_prefix(static_cast<std::size_t>(sent));
    }
  }
  /// Takes no byte beyond the line.
  std::string read_line() {
    std::string line;
    while (!line.ends_with('\n')) {
      char ahead[1024];
      const ssize_t seen = ::recv(number(), ahead, sizeof ahead, MSG_PEEK);
      if (seen < 0 && errno == EINTR) continue;
      if (seen < 0) throw_errno("waiting for the server");
      if (seen == 0) throw load::start_error("the server closed a connection while it was set up");
      const std::string_view text(ahead, static_cast<std::size_t>(seen));
      const std::size_t end = text.find('\n'), taken = end == text.npos ? text.size() : end + 1;
      if (::recv(number(), ahead, taken, 0) < 0) throw_errno("reading from the server");
      line.append(ahead, taken);
    }
    return line;
  }

  load::descriptor socket_;
};

}  // namespace wirebird::faults
