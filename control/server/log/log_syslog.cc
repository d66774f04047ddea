#include "control/server/log/log_syslog.hh"

#include "control/server/process/files.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/url.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string_view>
#include <utility>

#include <netdb.h>
#include <paths.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr duration retry_after = std::chrono::seconds(1);
constexpr timeval syslog_timeout{10, 0};  ///< timeout of connect(), and of each line

struct connected {
  int socket = -1;
  std::string error{};
  int cause = ENOTCONN;
};

/// returns: a socket whose connect() and send() time out after `syslog_timeout`, or -1 with errno.
int connect_socket(int family, int kind, const sockaddr* address, socklen_t size) {
  owned_descriptor made(::socket(family, kind | SOCK_CLOEXEC, 0));
  if (!made) return -1;
  ::setsockopt(made.get(), SOL_SOCKET, SO_SNDTIMEO, &syslog_timeout, sizeof syslog_timeout);
  if (::connect(made.get(), address, size) == 0) return made.release();
  if (errno == EINPROGRESS) errno = ETIMEDOUT;
  return -1;
}

connected connect_to_path(const std::string& path) {
  sockaddr_un address{};
  if (path.size() >= sizeof address.sun_path) return {-1, "the path is too long"};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.data(), path.size());
  const auto* const where = reinterpret_cast<const sockaddr*>(&address);
  int made = connect_socket(AF_UNIX, SOCK_DGRAM, where, sizeof address);
  if (made < 0 && errno == EPROTOTYPE)
    made = connect_socket(AF_UNIX, SOCK_STREAM, where, sizeof address);
  return made >= 0 ? connected{made} : connected{-1, cause_of(errno), errno};
}

connected connect_to_host(std::string_view where, int kind) {
  const auto said = protocol::split_authority(where);
  if (!said.error.empty()) return {-1, "not of the form HOST:PORT"};
  const std::string host(said.host), port(said.port.value_or("514"));
  addrinfo hints{};
  hints.ai_socktype = kind;
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found);
  if (failed != 0) return {-1, ::gai_strerror(failed), EHOSTUNREACH};
  connected result{-1, "no address"};
  for (const addrinfo* one = found; one != nullptr && result.socket < 0; one = one->ai_next) {
    result.socket = connect_socket(one->ai_family, kind, one->ai_addr, one->ai_addrlen);
    if (result.socket < 0) result = {-1, cause_of(errno), errno};
  }
  ::freeaddrinfo(found);
  return result;
}

connected connect_to(const std::string& url) {
  const protocol::url_parts parts = protocol::split_url(url);
  if (parts.scheme == "udp") return connect_to_host(parts.authority, SOCK_DGRAM);
  if (parts.scheme == "tcp") return connect_to_host(parts.authority, SOCK_STREAM);
  if (parts.scheme == "unix") return connect_to_path(std::string(parts.after_scheme));
  return {-1, "invalid remote syslog address"};
}

std::string name_of_machine() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

}  // namespace

syslog_target::syslog_target(std::string url)
    : url_(url.empty() ? std::string("unix://") + _PATH_LOG : std::move(url)),
      host_(url_.ends_with(_PATH_LOG) ? "" : name_of_machine()) {}

std::string syslog_target::open() {
  connected there = connect_to(url_);
  socket_.reset(there.socket);
  error_ = there.cause;
  next_try_ = worker::read_clock() + retry_after;
  if (socket_) return "";
  return "error connecting to syslog: " +
         (host_.empty() ? "\"Unix syslog delivery error\"" : there.error);
}

int syslog_target::write(const log_record& record) {
  const std::string line = syslog_line_of(record, host_);
  // A syslog that has restarted accepts connections at once.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (!socket_ && worker::read_clock() >= next_try_) static_cast<void>(open());
    if (!socket_) return error_;
    error_ = send(line);
    if (error_ == 0) return 0;
    socket_.reset();
  }
  return error_;
}

int syslog_target::send(const std::string& line) const {
  std::string_view rest = line;
  while (!rest.empty()) {
    const ssize_t sent = ::send(socket_.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno == EAGAIN ? ETIMEDOUT : errno;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  return 0;
}

}  // namespace wirebird::agent
