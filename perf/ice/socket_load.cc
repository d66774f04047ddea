// Runs a scenario on loopback sockets, against any server. It prints a line at the start and at
// the end of the measurement, and then waits for a line, while its caller reads the CPU time.
#include "dataplane/base/owned_descriptor.hh"
#include "perf/ice/clients.hh"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

namespace wirebird::ice {

namespace {

nanoseconds steady_time() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

void require(bool has_succeeded, const char* call) {
  if (!has_succeeded) fail(std::string(call) + ": " + std::strerror(errno));
}

class socket_transport {
 public:
  socket_transport(clients& load, std::uint16_t port) : load_(load), port_(port) {}

  void poll() {
    while (const auto client = load_.next_to_connect()) open(*client);
    while (const auto client = load_.next_to_send()) {
      flush(*client);
      serve_quiet_client();
    }
    std::array<epoll_event, 64> events;
    const int count = epoll_wait(poller_.get(), events.data(), events.size(), quiet_ ? 0 : 1);
    if (count <= 0) return serve_quiet_client();
    for (const epoll_event& each : std::span(events.data(), static_cast<std::size_t>(count))) {
      flush(each.data.u32);
      if (each.events != EPOLLOUT) read(each.data.u32);
      serve_quiet_client();
    }
  }

 private:
  void open(std::uint32_t client) {
    const int own = sockets_.emplace_back(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)).get();
    const int yes = 1;
    require(own >= 0 && setsockopt(own, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0, "socket");
    const sockaddr_in server{AF_INET, htons(port_), {htonl(INADDR_LOOPBACK)}, {}};
    require(connect(own, reinterpret_cast<const sockaddr*>(&server), sizeof server) == 0 ||
                errno == EINPROGRESS,
            "connect");
    epoll_event interest{EPOLLIN | EPOLLOUT | EPOLLET, {.u32 = client}};
    require(epoll_ctl(poller_.get(), EPOLL_CTL_ADD, own, &interest) == 0, "epoll_ctl");
  }

  void flush(std::uint32_t client) {
    for (auto text = load_.output(client); !text.empty(); text = load_.output(client)) {
      const ssize_t sent = send(sockets_[client].get(), text.data(), text.size(), MSG_NOSIGNAL);
      if (sent < 0) return require(errno == EAGAIN, "send");
      load_.on_sent(client, static_cast<std::size_t>(sent));
    }
  }

  void read(std::uint32_t client) {
    for (std::size_t size = buffer_.size(); size == buffer_.size();) {
      const ssize_t result = recv(sockets_[client].get(), buffer_.data(), buffer_.size(), 0);
      if (result < 0) return require(errno == EAGAIN, "recv");
      if (result == 0) fail("the server has closed a connection");
      size = static_cast<std::size_t>(result);
      load_.on_delivered(client, load_.inspect(client, {buffer_.data(), size}), steady_time());
    }
  }

  /// Between any two other clients, so that its round trip includes little of this program.
  void serve_quiet_client() {
    if (quiet_) read(*quiet_);
    if (load_.probe_due() <= steady_time()) flush(quiet_.emplace(load_.send_probe()));
  }

  clients& load_;
  std::uint16_t port_;
  owned_descriptor poller_{epoll_create1(0)};
  std::vector<owned_descriptor> sockets_;
  std::optional<std::uint32_t> quiet_;
  std::vector<char> buffer_ = std::vector<char>(256 << 10);
};

}  // namespace

}  // namespace wirebird::ice

int main(int count, char** words) {
  using namespace wirebird::ice;
  if (count != 3) fail("usage: socket_load PORT 'KIND NAME=NUMBER...'");
  clients load{settings(words[2])};
  socket_transport sockets(load, static_cast<std::uint16_t>(std::strtoul(words[1], nullptr, 10)));
  while (load.current_phase() != phase::done) {
    sockets.poll();
    if (!load.advance(steady_time())) continue;
    if (load.current_phase() != phase::measurement && load.current_phase() != phase::drain)
      continue;
    std::puts("paused");
    std::fflush(stdout);
    std::getchar();
  }
  std::printf("result {%s}\n", load.report().c_str());
}
