#include "perf/load/wire/wire.hh"

#include "perf/load/quantity.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::load {

namespace {

constexpr time_t answer_seconds_max = 10;

// returns: -1 and errno when nothing answers there.
int dial(const addrinfo& address) {
  const int socket = ::socket(address.ai_family, address.ai_socktype | SOCK_CLOEXEC, 0);
  if (socket < 0) return socket;
  const timeval patience{answer_seconds_max, 0};
  const int yes = 1;
  setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  if (::connect(socket, address.ai_addr, address.ai_addrlen) == 0) return socket;
  const int error = errno;
  ::close(socket);
  errno = error;
  return -1;
}

class kernel_sockets final : public wire {
 public:
  kernel_sockets() : epoll_(epoll_create1(EPOLL_CLOEXEC)) {}
  ~kernel_sockets() override { ::close(epoll_); }
  kernel_sockets(const kernel_sockets&) = delete;
  kernel_sockets& operator=(const kernel_sockets&) = delete;

  [[nodiscard]] int connect(const std::string& host, const std::string& port) override {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int error = getaddrinfo(host.c_str(), port.c_str(), &hints, &found); error != 0) {
      throw start_error(host + ": " + gai_strerror(error));
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, &freeaddrinfo);
    int socket = -1;
    for (const addrinfo* next = found; next != nullptr && socket < 0; next = next->ai_next) {
      socket = dial(*next);
    }
    if (socket < 0) {
      throw start_error("no server at " + host + ":" + port + ": " + std::strerror(errno));
    }
    return socket;
  }
  void start(int connection) override {
    fcntl(connection, F_SETFL, fcntl(connection, F_GETFL) | O_NONBLOCK);
  }
  void close(int connection) noexcept override { ::close(connection); }

  [[nodiscard]] ssize_t send(int connection, std::string_view bytes) override {
    return ::send(connection, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  [[nodiscard]] ssize_t receive(int connection, std::span<char> into, bool looks) override {
    return ::recv(connection, into.data(), into.size(), looks ? MSG_PEEK : 0);
  }

  void add(int connection, std::uint32_t events, std::uint64_t index) override {
    epoll_event event{};
    event.events = events;
    event.data.u64 = index;
    if (epoll_ctl(epoll_, EPOLL_CTL_ADD, connection, &event) != 0) {
      throw start_error(std::string("epoll: ") + std::strerror(errno));
    }
  }
  [[nodiscard]] std::span<const epoll_event> wait(nanoseconds patience) override {
    constexpr nanoseconds per_millisecond = 1'000'000;
    const auto timeout = static_cast<int>((patience + per_millisecond - 1) / per_millisecond);
    const int ready = epoll_wait(epoll_, events_.data(), static_cast<int>(events_.size()), timeout);
    return std::span(events_).first(static_cast<std::size_t>(std::max(ready, 0)));
  }

 private:
  int epoll_;
  std::array<epoll_event, 512> events_{};
};

std::unique_ptr<wire>& current() {
  static std::unique_ptr<wire> one = open_kernel_wire();
  return one;
}

}  // namespace

void wire::start_tls(int, const std::string&) {
  throw start_error("TLS is not available with --nic");
}

std::unique_ptr<wire> open_kernel_wire() {
  return std::make_unique<kernel_sockets>();
}

wire& the_wire() {
  return *current();
}

void use_wire(std::unique_ptr<wire> other) {
  current() = std::move(other);
}

}  // namespace wirebird::load
