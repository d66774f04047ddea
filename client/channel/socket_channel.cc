#include "client/channel/socket_channel.hh"

#include "client/failure.hh"

#include <algorithm>
#include <array>
#include <memory>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>

namespace wirebird::client {

namespace {

using address_list = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

[[noreturn]] void fail_lookup(const server_url& to, int why) {
  throw failure(cause::unknown_host, "cannot look up " + to.text() + ": " + gai_strerror(why),
                gai_strerror(why));
}

address_list resolve(const server_url& to, const std::string& host, int flags) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (const int why = getaddrinfo(host.c_str(), to.port.c_str(), &wanted, &found); why != 0)
    fail_lookup(to, why);
  return {found, &freeaddrinfo};
}

}  // namespace

std::vector<std::string> look_up(const server_url& to) {
  std::vector<std::string> all;
  const address_list found = resolve(to, to.host, 0);
  for (const addrinfo* one = found.get(); one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    const int why = getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                                NI_NUMERICHOST);
    if (why != 0) fail_lookup(to, why);
    if (std::ranges::count(all, text.data()) == 0) all.emplace_back(text.data());
  }
  return all;
}

socket_channel::socket_channel(const server_url& to) : server_(to.text()) {
  if (to.is_local()) {
    sockaddr_un path{.sun_family = AF_UNIX, .sun_path = {}};
    if (to.host.copy(path.sun_path, sizeof path.sun_path - 1) < to.host.size()) fail(ENAMETOOLONG);
    address_size_ = sizeof path;
    std::memcpy(&address_, &path, address_size_);
  } else {
    const address_list found = resolve(to, to.address, AI_NUMERICHOST);
    address_size_ = found->ai_addrlen;
    std::memcpy(&address_, found->ai_addr, address_size_);
  }
  socket_.reset(socket(address_.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket_) fail(errno);
  const int on = 1;
  if (!to.is_local()) setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

socket_channel::~socket_channel() {
  // close() alone would leave the connection open for as long as a forked child has its socket.
  if (!is_inherited()) shutdown(socket_.get(), SHUT_RDWR);
}

bool socket_channel::open() {
  if (is_connected_) return true;
  const auto* const to = reinterpret_cast<const sockaddr*>(&address_);
  is_connected_ = connect(socket_.get(), to, address_size_) == 0 || errno == EISCONN;
  // EAGAIN: the backlog of a Unix socket is full.
  if (!is_connected_ && errno != EINPROGRESS && errno != EALREADY && errno != EAGAIN) fail(errno);
  return is_connected_;
}

void socket_channel::fail(int error) const {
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
  const bool wants_space = has_output || !is_connected_;
  return pollfd{socket_.get(), static_cast<short>(wants_space ? POLLIN | POLLOUT : POLLIN), 0};
}

}  // namespace wirebird::client
