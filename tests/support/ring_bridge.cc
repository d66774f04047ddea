#include "tests/support/ring_bridge.hh"

#include "tests/support/ring_client.hh"

#include <map>
#include <stdexcept>
#include <utility>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>

namespace wirebird::support {

namespace {

struct bridged_client {
  bridged_client(int accepted, const std::string& path) : tcp(accepted), rings(path) {}

  /// Moves bytes until it has to wait. returns: false when both directions have ended.
  bool pump() {
    rings.read_socket();
    rings.wake_ups.clear();
    if (!rings.has_rings && !rings.has_ended) return true;
    if (const std::string text = std::exchange(rings.greeting, ""); !text.empty())
      ::send(tcp.get(), text.data(), text.size(), MSG_NOSIGNAL);
    to_server();
    const bool is_empty = !rings.has_rings || to_client();
    if (is_empty && rings.has_ended && !std::exchange(has_sent_end, true))
      ::shutdown(tcp.get(), SHUT_WR);
    return !(has_client_ended && (has_sent_end || is_reset));
  }

  void to_server() {
    std::array<std::uint8_t, 16384> discarded;
    while (!has_client_ended) {
      const auto space =
          rings.has_ended ? std::span<std::uint8_t>(discarded) : rings.out.writable(1);
      if (space.empty() && rings.out.prepare_wait()) return;
      if (space.empty()) continue;
      const ssize_t count = ::recv(tcp.get(), space.data(), space.size(), 0);
      if (count < 0 && errno == EAGAIN) return;
      if (count > 0 && !rings.has_ended) rings.publish(static_cast<std::size_t>(count));
      if (count > 0) continue;
      has_client_ended = true;
      is_reset = is_reset || count < 0;
      ::shutdown(rings.socket.get(), SHUT_WR);
    }
  }

  /// returns: whether the ring is empty.
  bool to_client() {
    for (;;) {
      const auto bytes = rings.in.readable();
      if (bytes.empty() && rings.in.prepare_wait()) return true;
      if (bytes.empty()) continue;
      const ssize_t count = ::send(tcp.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (count < 0) {
        is_reset = is_reset || errno != EAGAIN;
        return false;
      }
      rings.release(static_cast<std::size_t>(count));
    }
  }

  owned_descriptor tcp;
  ring_client rings;
  bool has_client_ended = false;
  bool has_sent_end = false;
  bool is_reset = false;
};

}  // namespace

ring_bridge::ring_bridge(const std::string& host, std::uint16_t port, std::string server_path)
    : server_path_(std::move(server_path)),
      listener_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  rlimit files{};  // each client takes three descriptors in this process
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  ::inet_pton(AF_INET, host.c_str(), &address.sin_addr);
  const int on = 1;
  const int unsent_max = 128 * 1024;
  ::setsockopt(listener_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ::setsockopt(listener_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(listener_.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
  if (::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener_.get(), SOMAXCONN) != 0)
    throw std::runtime_error(std::string("the bridge cannot listen: ") + std::strerror(errno));
  thread_ = std::thread([this] { run(); });
}

ring_bridge::~ring_bridge() {
  ::shutdown(listener_.get(), SHUT_RDWR);
  thread_.join();
}

void ring_bridge::run() {
  const owned_descriptor poller(::epoll_create1(EPOLL_CLOEXEC));
  const auto watch = [&poller](int descriptor, std::uint32_t events, std::uint64_t id) {
    epoll_event wanted{events, {.u64 = id}};
    ::epoll_ctl(poller.get(), EPOLL_CTL_ADD, descriptor, &wanted);
  };
  watch(listener_.get(), EPOLLIN, 0);
  std::map<std::uint64_t, bridged_client> clients;
  for (std::uint64_t last_id = 0;;) {
    epoll_event event{};
    if (::epoll_wait(poller.get(), &event, 1, -1) != 1) continue;
    if (const std::uint64_t id = event.data.u64; id != 0) {
      const auto found = clients.find(id);
      if (found != clients.end() && !found->second.pump()) clients.erase(found);
      continue;
    }
    if ((event.events & EPOLLHUP) != 0) return;
    const int accepted = ::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (accepted < 0) continue;
    const bridged_client& added =
        clients.try_emplace(++last_id, accepted, server_path_).first->second;
    watch(accepted, EPOLLIN | EPOLLOUT | EPOLLET, last_id);
    watch(added.rings.socket.get(), EPOLLIN | EPOLLET, last_id);
  }
}

}  // namespace wirebird::support
