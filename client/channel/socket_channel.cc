#include "client/channel/socket_channel.hh"

#include "client/failure.hh"

#include <memory>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>

namespace wirebird::client {

socket_channel::socket_channel(const server_url& to) : server_(to.text()) {
  if (to.is_local()) {
    sockaddr_un path{.sun_family = AF_UNIX, .sun_path = {}};
    const std::size_t copied = to.host.copy(path.sun_path, sizeof path.sun_path - 1);
    add_address(&path, sizeof path);
    if (copied < to.host.size()) abandon_address(ENAMETOOLONG);
    return;
  }
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int why = getaddrinfo(to.host.c_str(), to.port.c_str(), &wanted, &found); why != 0)
    throw failure(cause::unknown_host, "cannot look up " + server_ + ": " + gai_strerror(why),
                  gai_strerror(why));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(found, &freeaddrinfo);
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
    add_address(one->ai_addr, one->ai_addrlen);
}

void socket_channel::add_address(const void* bytes, socklen_t size) {
  addresses_.push_back({.size = size});
  std::memcpy(&addresses_.back().bytes, bytes, size);
}

bool socket_channel::open() {
  while (!addresses_.empty()) {
    const int error = continue_connecting();
    // EAGAIN: the backlog of a Unix socket is full.
    if (error == EINPROGRESS || error == EALREADY || error == EAGAIN) return false;
    if (error == 0 || error == EISCONN)
      addresses_.clear();
    else
      abandon_address(error);
  }
  return true;
}

int socket_channel::continue_connecting() {
  const address& to = addresses_.front();
  if (!socket_) {
    socket_.reset(socket(to.bytes.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket_) return errno;
    const int on = 1;
    if (to.bytes.ss_family != AF_UNIX)
      setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  }
  return connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to.bytes), to.size) == 0 ? 0
                                                                                            : errno;
}

void socket_channel::abandon_address(int error) {
  socket_.reset();
  addresses_.erase(addresses_.begin());
  if (addresses_.empty())
    throw failure(cause::unreachable, "cannot connect to " + server_ + ": " + std::strerror(error),
                  std::strerror(error));
}

ssize_t socket_channel::write(std::string_view bytes) {
  return send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

ssize_t socket_channel::read(std::span<char> into) {
  return recv(socket_.get(), into.data(), into.size(), 0);
}

std::optional<pollfd> socket_channel::prepare_wait(bool has_output) {
  if (!socket_) return std::nullopt;
  const bool wants_space = has_output || !addresses_.empty();
  return pollfd{socket_.get(), static_cast<short>(wants_space ? POLLIN | POLLOUT : POLLIN), 0};
}

}  // namespace wirebird::client
