// The clients of perf/run mqtt: mqtt_load PORT QOS SUBSCRIBERS MESSAGES.
//
// It connects to the loopback, prints "ready" and waits for a line. Then one client publishes
// messages of 128 bytes, and the program prints the seconds until every subscriber has all of them.
// It ends when its input does. QOS is 0 or 1.
#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace {

using namespace std::string_literals;
using wirebird::owned_descriptor;

constexpr size_t payload_bytes = 128;
constexpr size_t id_offset = 10;  // in a PUBLISH to "bench"
constexpr size_t puback_bytes = 4;
constexpr int timeout_seconds = 30;

void require(bool condition, const char* failure) {
  if (condition) return;
  std::fprintf(stderr, "mqtt_load: %s\n", failure);
  std::_Exit(1);
}

void send_all(int socket, std::string_view data) {
  require(send(socket, data.data(), data.size(), MSG_NOSIGNAL) == std::ssize(data), "cannot send");
}

void ask(int socket, std::string_view request, std::string_view wanted) {
  send_all(socket, request);
  std::string answer(wanted.size(), '?');
  require(recv(socket, answer.data(), answer.size(), MSG_WAITALL) > 0 && answer == wanted,
          "the server has refused a login or a subscription");
}

owned_descriptor log_in(uint16_t port) {
  owned_descriptor made(socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  require(connect(made.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0,
          "cannot connect");
  const int on = 1;
  const timeval timeout{timeout_seconds, 0};
  setsockopt(made.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(made.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  ask(made.get(), "\x10\x0c\0\4MQTT\4\2\0\0\0\0"s, "\x20\2\0\0"s);
  return made;
}

std::string publish_packet(bool has_id, size_t id) {
  std::string made = has_id ? "\x32\x89\1\0\5bench"s : "\x30\x87\1\0\5bench"s;
  if (has_id) made += {static_cast<char>(id >> 8), static_cast<char>(id)};
  return made.append(payload_bytes, 'x');
}

class load {
 public:
  load(uint16_t port, bool is_acknowledged, size_t subscribers)
      : is_acknowledged_(is_acknowledged),
        packet_bytes_(publish_packet(is_acknowledged, 1).size()),
        publisher_(log_in(port)) {
    // The publisher is at most this many messages ahead, so there is no slow consumer.
    const size_t window =
        is_acknowledged ? 100 : std::clamp<size_t>(500'000 / subscribers, 1, 20'000);
    for (size_t id = 1; id <= window; ++id) window_ += publish_packet(is_acknowledged, id);
    const char qos = is_acknowledged ? 1 : 0;
    for (size_t index = 0; index < subscribers; ++index) {
      subscribers_.push_back({log_in(port), 0, {}});
      const int socket = subscribers_.back().socket.get();
      ask(socket, "\x82\x0a\0\1\0\5bench"s + qos, "\x90\3\0\1"s + qos);
      polled_.push_back({socket, POLLIN, 0});
    }
    polled_.push_back({publisher_.get(), POLLIN, 0});
  }

  void run(size_t messages) {
    const size_t total = messages * packet_bytes_;
    for (size_t done = 0; done < total;) {
      const size_t allowed = std::min(total, done + window_.size()) - sent_;
      polled_.back().events = allowed > 0 ? POLLIN | POLLOUT : POLLIN;
      require(poll(polled_.data(), polled_.size(), 1000 * timeout_seconds) > 0,
              "messages are missing");
      if ((polled_.back().revents & POLLOUT) != 0) publish(allowed);
      if ((polled_.back().revents & POLLIN) != 0) answered_ += receive(publisher_.get(), 0);
      done = is_acknowledged_ ? answered_ / puback_bytes * packet_bytes_ : total;
      for (size_t index = 0; index < subscribers_.size(); ++index) {
        if (polled_[index].revents != 0) consume(subscribers_[index]);
        done = std::min(done, subscribers_[index].received);
      }
    }
  }

 private:
  struct subscriber {
    owned_descriptor socket;
    size_t received;
    std::string unparsed;
  };

  void publish(size_t allowed) {
    const auto part = std::string_view(window_).substr(sent_ % window_.size(), allowed);
    const auto size = send(publisher_.get(), part.data(), part.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    require(size > 0, "cannot publish");
    sent_ += static_cast<size_t>(size);
  }

  size_t receive(int socket, int flags) {
    const auto size = recv(socket, buffer_.data(), buffer_.size(), flags);
    require(size > 0, "the server has closed a connection");
    return static_cast<size_t>(size);
  }

  /// At QoS 0 the kernel discards the bytes, because copying them would limit the rate.
  void consume(subscriber& one) {
    const size_t size = receive(one.socket.get(), is_acknowledged_ ? 0 : MSG_TRUNC);
    one.received += size;
    require(one.received <= sent_, "more has arrived than was sent");
    if (!is_acknowledged_) return;
    one.unparsed.append(buffer_.data(), size);
    std::string answers;
    size_t at = 0;
    for (; at + packet_bytes_ <= one.unparsed.size(); at += packet_bytes_) {
      require(one.unparsed.compare(at, id_offset, window_, 0, id_offset) == 0, "a wrong packet");
      answers.append("\x40\2").append(one.unparsed, at + id_offset, 2);
    }
    one.unparsed.erase(0, at);
    send_all(one.socket.get(), answers);
  }

  bool is_acknowledged_;
  size_t packet_bytes_;
  owned_descriptor publisher_;
  size_t sent_ = 0;      // bytes of PUBLISH
  size_t answered_ = 0;  // bytes of PUBACK
  std::string window_;
  std::vector<subscriber> subscribers_;
  std::vector<pollfd> polled_;  // the subscribers, then the publisher
  std::vector<char> buffer_ = std::vector<char>(4 << 20);
};

}  // namespace

int main(int count, char** words) {
  const auto number = [&](int index) { return std::strtoul(words[index], nullptr, 10); };
  require(count == 5 && number(2) <= 1 && number(3) > 0, "usage: PORT QOS SUBSCRIBERS MESSAGES");
  load clients(static_cast<uint16_t>(number(1)), number(2) == 1, number(3));
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  std::puts("ready");
  std::getchar();
  const auto began = std::chrono::steady_clock::now();
  clients.run(number(4));
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - began;
  std::printf("%.9f\n", elapsed.count());
  std::getchar();
}
