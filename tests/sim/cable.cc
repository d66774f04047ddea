// cable INTERFACE INTERFACE [NAME=VALUE...]: a cable between two interfaces of this namespace that
// does to IP packets what the simulations' wire does, in real time. Ends with SIGTERM.
#include "tests/sim/transit.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <functional>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::sim {
namespace {

constexpr std::size_t frame_max = 65536;
constexpr int socket_buffer_bytes = 32 << 20;
constexpr unsigned burst = 64;  // frames taken from one side before the other one has its turn

instant now() {
  return instant(std::chrono::steady_clock::now().time_since_epoch());
}

[[noreturn]] void fail(const std::string& what) {
  throw std::runtime_error(what + ": " + std::strerror(errno));
}

/// One interface: every frame that it receives, and a way to send on it.
class end {
 public:
  explicit end(const char* interface)
      : socket_(::socket(AF_PACKET, SOCK_RAW, htons(ETH_P_ALL))), name_(interface) {
    if (socket_ < 0) fail("a packet socket");
    sockaddr_ll at{};
    at.sll_family = AF_PACKET;
    at.sll_protocol = htons(ETH_P_ALL);
    at.sll_ifindex = static_cast<int>(if_nametoindex(interface));
    if (at.sll_ifindex == 0 || bind(socket_, reinterpret_cast<sockaddr*>(&at), sizeof at) != 0)
      fail(name_);
    packet_mreq all{};
    all.mr_ifindex = at.sll_ifindex;
    all.mr_type = PACKET_MR_PROMISC;
    set(SOL_PACKET, PACKET_ADD_MEMBERSHIP, all);
    set(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1);
    set(SOL_SOCKET, SO_RCVBUFFORCE, socket_buffer_bytes);
    set(SOL_SOCKET, SO_SNDBUFFORCE, socket_buffer_bytes);
  }
  ~end() { close(socket_); }
  end(const end&) = delete;
  end& operator=(const end&) = delete;

  [[nodiscard]] int socket() const noexcept { return socket_; }
  /// returns: the next frame; empty when there is none.
  [[nodiscard]] byte_view receive() {
    const ssize_t size = recv(socket_, buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    return byte_view(buffer_.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
  }
  void send(byte_view bytes) {
    if (::send(socket_, bytes.data(), bytes.size(), 0) < 0) ++unsent_;
  }
  [[nodiscard]] std::uint64_t unsent() const noexcept { return unsent_; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }

 private:
  template <typename Value>
  void set(int level, int option, const Value& value) {
    if (setsockopt(socket_, level, option, &value, sizeof value) != 0) fail(name_);
  }

  int socket_;
  std::string name_;
  std::uint64_t unsent_ = 0;
  std::array<std::uint8_t, frame_max> buffer_;
};

/// Not ICMPv6, which finds neighbours as ARP does.
bool is_ip(byte_view frame) {
  constexpr std::size_t next_header_at = sizeof(ether_header) + 6;
  if (frame.size() <= next_header_at) return false;
  const std::uint16_t type = load_be16(&frame[2 * ETH_ALEN]);
  return type == ETHERTYPE_IP ||
         (type == ETHERTYPE_IPV6 && frame[next_header_at] != IPPROTO_ICMPV6);
}

class cable {
 public:
  cable(const char* one, const char* other, std::uint64_t seed, const faults& how)
      : ends_{end(one), end(other)}, dice_(seed), how_(how) {}

  void run(const volatile std::sig_atomic_t& stops) {
    while (stops == 0)
      if (!turn()) wait();
  }
  void report() const {
    for (unsigned side = 0; side < 2; ++side)
      std::cerr << "to " << ends_[side].name() << ": " << towards_[side].carried() << " carried, "
                << towards_[side].lost() << " lost, " << ends_[side].unsent() << " not sent\n";
  }

 private:
  bool turn() {
    bool any = false;
    for (unsigned side = 0; side < 2; ++side) {
      while (const auto what = towards_[side].arrive(now())) {
        ends_[side].send(what->bytes);
        any = true;
      }
      for (unsigned i = 0; i < burst; ++i) {
        const byte_view frame = ends_[1 - side].receive();
        if (frame.empty()) break;
        any = true;
        // Addresses are always found, or a lost ARP request would be measured, too.
        if (is_ip(frame))
          towards_[side].carry({{frame.begin(), frame.end()}}, now(), dice_, how_);
        else
          ends_[side].send(frame);
      }
    }
    return any;
  }

  void wait() {
    constexpr duration longest = std::chrono::milliseconds(100);
    const instant next = std::min(towards_[0].next_arrival(), towards_[1].next_arrival());
    const instant at = now();
    const duration left = next > at ? std::min(longest, next - at) : duration(0);
    const timespec time{0, left.count()};
    std::array<pollfd, 2> both{{{ends_[0].socket(), POLLIN, 0}, {ends_[1].socket(), POLLIN, 0}}};
    ppoll(both.data(), both.size(), &time, nullptr);
  }

  std::array<end, 2> ends_;
  std::array<transit, 2> towards_;
  random dice_;
  faults how_;
};

struct settings {
  std::uint64_t seed = 1;
  faults how{.held_back = {}, .in_flight_max = 1'000'000};

  /// Chances in 1/1000, times in microseconds, sizes in bytes.
  void set(const std::string& word) {
    const std::map<std::string, std::function<void(std::uint64_t)>> names{
        {"seed", [&](std::uint64_t x) { seed = x; }},
        {"loss", [&](std::uint64_t x) { how.loss = static_cast<unsigned>(x); }},
        {"late", [&](std::uint64_t x) { how.reordering = static_cast<unsigned>(x); }},
        {"late_by", [&](std::uint64_t x) { how.held_back = std::chrono::microseconds(x); }},
        {"duplicated", [&](std::uint64_t x) { how.duplication = static_cast<unsigned>(x); }},
        {"delay", [&](std::uint64_t x) { how.delay = std::chrono::microseconds(x); }},
        {"jitter", [&](std::uint64_t x) { how.jitter = std::chrono::microseconds(x); }},
        {"dark_every", [&](std::uint64_t x) { how.dark_every = std::chrono::microseconds(x); }},
        {"dark_for", [&](std::uint64_t x) { how.dark_for = std::chrono::microseconds(x); }},
        {"bytes_per_second", [&](std::uint64_t x) { how.bytes_per_second = x; }},
        {"queue", [&](std::uint64_t x) { how.queue_bytes = x; }},
    };
    const std::size_t sign = word.find('=');
    const auto found = names.find(word.substr(0, sign));
    if (sign == std::string::npos || found == names.end())
      throw std::invalid_argument(word + ": no such setting");
    found->second(std::stoull(word.substr(sign + 1)));
  }
};

volatile std::sig_atomic_t stops = 0;

}  // namespace
}  // namespace wirebird::sim

int main(int count, char** words) {
  using namespace wirebird::sim;
  try {
    if (count < 3) throw std::invalid_argument("cable INTERFACE INTERFACE [NAME=VALUE...]");
    settings chosen;
    for (int i = 3; i < count; ++i) chosen.set(words[i]);
    std::signal(SIGTERM, [](int) { stops = 1; });
    std::signal(SIGINT, [](int) { stops = 1; });
    cable between(words[1], words[2], chosen.seed, chosen.how);
    between.run(stops);
    between.report();
  } catch (const std::exception& wrong) {
    std::cerr << "cable: " << wrong.what() << '\n';
    return 1;
  }
}
