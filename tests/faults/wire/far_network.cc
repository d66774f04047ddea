#include "tests/faults/wire/far_network.hh"

#include "tests/support/deadline.hh"

#include <array>
#include <chrono>
#include <cstring>
#include <fstream>
#include <stdexcept>
#include <tuple>

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace wirebird::faults {

namespace {

load::descriptor network_of_this_thread() {
  return load::descriptor(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
}

void enter_network(const load::descriptor& which) {
  if (::setns(which.number(), CLONE_NEWNET) != 0) throw std::runtime_error("setns failed");
}

}  // namespace

far_network::far_network(const std::string& broker, std::uint64_t seed)
    : wire_(broker), home_(network_of_this_thread()), dice_(seed) {
  if (::unshare(CLONE_NEWNET) != 0) throw std::runtime_error("no second network");
  far_ = network_of_this_thread();
  inside([&] {
    device_ = load::descriptor(::open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK));
    ifreq request{};
    std::strcpy(request.ifr_name, "far");
    request.ifr_flags = IFF_TAP | IFF_NO_PI;
    if (::ioctl(device_.number(), TUNSETIFF, &request) != 0)
      throw std::runtime_error("no TAP device");
    run_command("ip link set dev far up address " + to_string(station::mac));
    run_command("ip address add " + neighbour_of(broker, 77) + "/24 dev far");
    // The broker's recovery is judged. After a clog, Linux waits up to two minutes by default, and
    // BBR crawls. Kernels before 6.15 lack the limit.
    run_command("ip route add " + broker + " dev far congctl cubic");
    std::ofstream("/proc/sys/net/ipv4/tcp_rto_max_ms") << 3000;
    std::ofstream("/proc/sys/net/ipv4/tcp_retries2") << 100;
  });
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void far_network::inside(const std::function<void()>& action) const {
  enter_network(far_);
  try {
    action();
  } catch (...) {
    enter_network(home_);
    throw;
  }
  enter_network(home_);
}

void far_network::set_faults(const sim::faults& to_broker, const sim::faults& from_broker) {
  const std::lock_guard lock(mutex_);
  to_broker_.how = to_broker;
  from_broker_.how = from_broker;
}

void far_network::drain() const {
  support::require_eventually("a quiet path", [this] { return idle_turns_ > 500; });
}

// ARP has no checksum, so it passes unharmed.
void far_network::carry(direction& along, byte_view frame, instant now) {
  idle_turns_ = 0;
  const bool is_ip = load_be16(&frame[2 * ETH_ALEN]) == ETHERTYPE_IP;
  along.way.carry({{frame.begin(), frame.end()}}, now, dice_, is_ip ? along.how : sim::faults{});
}

void far_network::run(const std::stop_token& stop) {
  std::array<std::uint8_t, 2048> buffer;
  while (!stop.stop_requested()) {
    std::array<pollfd, 2> both{{{device_.number(), POLLIN, 0}, {wire_.descriptor(), POLLIN, 0}}};
    ::poll(both.data(), both.size(), 1);
    ++idle_turns_;
    const std::lock_guard lock(mutex_);
    const instant now(std::chrono::steady_clock::now().time_since_epoch());
    for (ssize_t size = 0; (size = ::read(device_.number(), buffer.data(), buffer.size())) > 0;)
      carry(to_broker_, {buffer.data(), static_cast<std::size_t>(size)}, now);
    for (byte_view frame = wire_.receive(); !frame.empty(); frame = wire_.receive())
      carry(from_broker_, frame, now);
    while (const auto one = to_broker_.way.arrive(now)) wire_.send(one->bytes);
    while (const auto one = from_broker_.way.arrive(now))
      std::ignore = ::write(device_.number(), one->bytes.data(), one->bytes.size());
  }
}

}  // namespace wirebird::faults
