#include "tests/support/transport.hh"

#include "tests/support/machine.hh"
#include "tests/support/process.hh"
#include "tests/support/scratch_folder.hh"

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <random>
#include <stdexcept>

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::support {
namespace {

constexpr const char* tap_name = "wirebird0";
constexpr const char* tap_host_address = "10.222.0.1";
constexpr const char* tap_broker_address = "10.222.0.2";
constexpr const char* tap_host_ipv6 = "fd00:222::1";
constexpr const char* tap_broker_ipv6 = "fd00:222::2";
constexpr std::uint16_t tap_port = 4222;
// The broker's end has no address of the kernel's; the host's end is like the TAP device's.
constexpr const char* xdp_name = "wirebird1";
constexpr const char* xdp_host_name = "wirebird2";
constexpr const char* xdp_host_address = "10.223.0.1";
constexpr const char* xdp_broker_address = "10.223.0.2";
constexpr const char* switch_tap_name = "wirebird3";
constexpr const char* switch_host_address = "10.229.0.1";
constexpr const char* switch_broker_address = "10.229.0.2";

// Behind the loopback's translated address stands the broker on the TAP device.
constexpr const char* nat_address = "127.0.0.2";
constexpr std::uint16_t nat_port = 14222;

// Set once by enter_own_network: empty when there is a veth pair to use.
std::string why_no_veth = "no network of its own";
// Set once by enter_own_network: empty when this process has its own network.
std::string why_no_own_network = "the test program did not ask for a network of its own";

class control_socket {
 public:
  control_socket() : fd_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {}
  ~control_socket() { ::close(fd_); }
  control_socket(const control_socket&) = delete;
  control_socket& operator=(const control_socket&) = delete;

  void request(unsigned long what, ifreq& device, const char* purpose) const {
    if (::ioctl(fd_, what, &device) != 0) {
      throw std::runtime_error(std::string(purpose) + ": " + std::strerror(errno));
    }
  }

  [[nodiscard]] bool knows(const char* name) const {
    ifreq device = named(name);
    return ::ioctl(fd_, SIOCGIFINDEX, &device) == 0;
  }

  void bring_up(const char* name) const {
    ifreq device = named(name);
    request(SIOCGIFFLAGS, device, "reading the flags of a device");
    device.ifr_flags = static_cast<short>(device.ifr_flags | IFF_UP);
    request(SIOCSIFFLAGS, device, "bringing a device up");
  }

  void give_address(const char* name, unsigned long what, const char* address) const {
    ifreq device = named(name);
    sockaddr_in in{};
    in.sin_family = AF_INET;
    ::inet_pton(AF_INET, address, &in.sin_addr);
    std::memcpy(&device.ifr_addr, &in, sizeof in);
    request(what, device, "giving a device its address");
  }

  void offload_checksums(const char* name, bool wanted) const {
    ethtool_value value{.cmd = ETHTOOL_STXCSUM, .data = wanted ? 1U : 0U};
    ifreq device = named(name);
    device.ifr_data = reinterpret_cast<char*>(&value);
    request(SIOCETHTOOL, device, "switching a device's checksum offload");
  }

 private:
  static ifreq named(const char* name) {
    ifreq device{};
    std::strncpy(device.ifr_name, name, IFNAMSIZ - 1);
    return device;
  }

  int fd_;
};

/// Runs a command; its complaints go to ours.
bool succeeds(const std::string& command) {
  return std::system(command.c_str()) == 0;
}

/// The kernel asks for a neighbour anew after a second, unless told otherwise before a device is
/// made, and a broker that has only just started may miss the first question. It asks for as long.
void ask_neighbours_often() {
  const std::string folder = "/proc/sys/net/ipv4/neigh/default/";
  std::ofstream(folder + "retrans_time_ms") << "50\n";
  for (const char* const questions : {"mcast_solicit", "ucast_solicit"})
    std::ofstream(folder + questions) << "60\n";
}

void make_veth() {
  const std::string pair = std::string(xdp_name) + " type veth peer name " + xdp_host_name;
  if (!succeeds("ip link add name " + pair)) {
    why_no_veth = "`ip link add` makes no veth pair";
    return;
  }
  const control_socket control;
  control.offload_checksums(xdp_host_name, false);
  control.bring_up(xdp_name);
  control.bring_up(xdp_host_name);
  control.give_address(xdp_host_name, SIOCSIFADDR, xdp_host_address);
  control.give_address(xdp_host_name, SIOCSIFNETMASK, "255.255.255.0");
  why_no_veth.clear();
}

/// On first use: from then on the kernel tracks every connection of this network.
/// Not `masquerade`, which forgets connections some time after a device has gone, also those of the
/// next one with its address.
/// returns: why not, or an empty text.
std::string translate_addresses() {
  const std::string to = tap_broker_address + std::string(":") + std::to_string(tap_port);
  const std::string from =
      nat_address + std::string(" tcp dport ") + std::to_string(nat_port) + " dnat to ";
  const bool done = succeeds(
      "nft '"
      "add table ip wirebird; "
      "add chain ip wirebird to { type nat hook output priority -100 ; }; "
      "add chain ip wirebird from { type nat hook postrouting priority 100 ; }; "
      "add rule ip wirebird to ip daddr " +
      from + to + "; add rule ip wirebird from ip saddr 127.0.0.0/8 oifname " + tap_name +
      " snat to " + tap_host_address + "'");
  if (!done) return "`nft` translates no addresses";
  // Answers to the loopback's addresses may come in by another device.
  std::ofstream("/proc/sys/net/ipv4/conf/all/route_localnet") << 1;
  return "";
}

bool has_tap(transport where) {
  return where == transport::tap || where == transport::nat;
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool speaks_ipv6(transport where) {
  return where == transport::tap && !variable("WIREBIRD_IPV6").empty();
}

std::string binary_for(transport where) {
  return variable(where == transport::oracle ? "WIREBIRD_ORACLE" : "WIREBIRD_BINARY");
}

/// The peer of all brokers on virtio-user, from its first use until the program ends.
struct virtual_switch {
  virtual_switch() {
    if (!eventually([this] { return running.output().find("is ready") != std::string::npos; }))
      throw std::runtime_error("the virtual switch does not start: " + running.output());
    const control_socket control;
    control.give_address(switch_tap_name, SIOCSIFADDR, switch_host_address);
    control.give_address(switch_tap_name, SIOCSIFNETMASK, "255.255.255.0");
    control.bring_up(switch_tap_name);
  }

  scratch_folder folder;
  std::string path = std::string(folder.path()) + "/vhost";
  process running{{variable("WIREBIRD_VHOST_SWITCH"), path, switch_tap_name}};
};

constexpr int ports_in_block = 100;

/// returns: the first of some ports below those that kernels give to clients. Without privileges,
/// parallel tests share one network, so a program holds an abstract socket for each of its blocks
/// until it ends. tests/harness/runner.py uses the same names.
int reserve_port_block() {
  std::random_device dice;
  std::uniform_int_distribution<int> blocks(15000 / ports_in_block, 31999 / ports_in_block);
  const int lock = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  for (int i = 0; i < 1000; ++i) {
    const int first = blocks(dice) * ports_in_block;
    const std::string name = "wirebird-test-ports-" + std::to_string(first);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(&address.sun_path[1], name.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    if (::bind(lock, reinterpret_cast<sockaddr*>(&address), size) == 0) return first;
  }
  throw std::runtime_error("other tests have reserved all ports");
}

}  // namespace

const emulated_card* card_of(transport where) {
  switch (where) {
    case transport::virtio: return &virtio_card;
    case transport::virtio_2_queues: return &virtio_card_with_2_queues;
    case transport::e1000e: return &e1000e_card;
    case transport::vmxnet3: return &vmxnet3_card;
    default: return nullptr;
  }
}

std::string host_and_port(const std::string& host, std::uint16_t port) {
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" +
         std::to_string(port);
}

void enter_own_network() {
  if (::unshare(CLONE_NEWNET) != 0) {
    why_no_own_network = std::string("no right to make a network namespace (") +
                         std::strerror(errno) + "): run as root";
    std::cerr << why_no_own_network << "; the machine's loopback is shared\n";
    return;
  }
  control_socket().bring_up("lo");
  why_no_own_network.clear();
  ask_neighbours_often();
  make_veth();
}

std::optional<std::string> why_not(transport where) {
  const std::string binary = binary_for(where);
  if (binary.empty()) return "no binary is named in the environment";
  if (::access(binary.c_str(), X_OK) != 0) return binary + " cannot be executed";
  if (where == transport::af_xdp && why_no_own_network.empty() && !why_no_veth.empty())
    return why_no_veth;
  const bool is_on_card = card_of(where) != nullptr;
  if (where == transport::virtio_user && variable("WIREBIRD_VHOST_SWITCH").empty())
    return "no virtual switch is named in the environment";
  if (!has_tap(where) && where != transport::af_xdp && where != transport::virtio_user &&
      !is_on_card)
    return std::nullopt;
  if (!why_no_own_network.empty()) return why_no_own_network;
  if (where == transport::af_xdp) return std::nullopt;
  if (is_on_card) return machine::why_not();
  const int tun = ::open("/dev/net/tun", O_RDWR | O_CLOEXEC);
  if (tun < 0) return std::string("/dev/net/tun: ") + std::strerror(errno);
  ::close(tun);
  if (where != transport::nat) return std::nullopt;
  static const std::string why_no_nat = translate_addresses();
  return why_no_nat.empty() ? std::nullopt : std::optional(why_no_nat);
}

std::uint16_t free_port() {
  static int next = 0;
  for (int i = 0; i < 1000; ++i) {
    if (next % ports_in_block == 0) next = reserve_port_block();
    const auto port = static_cast<std::uint16_t>(next++);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_free = ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
    ::close(fd);
    if (is_free) return port;
  }
  throw std::runtime_error("no free port on the loopback");
}

broker_setting setting_for(transport where, std::uint16_t port) {
  broker_setting setting{.binary = binary_for(where), .arguments = {}, .host = {}, .port = 0};
  std::uint16_t listens_on = 0;
  if (has_tap(where)) {
    const bool is_translated = where == transport::nat;
    setting.host = is_translated ? nat_address : tap_broker_address;
    setting.port = is_translated ? nat_port : port == 0 ? tap_port : port;
    listens_on = is_translated ? tap_port : setting.port;
    setting.arguments = {"--nic", std::string("tap:") + tap_name, "--ip",
                         std::string(tap_broker_address) + "/24"};
    if (speaks_ipv6(where)) {
      setting.host = tap_broker_ipv6;
      setting.arguments.back() = setting.host + "/64";
    }
  } else if (where == transport::af_xdp) {
    setting.host = xdp_broker_address;
    setting.port = port == 0 ? tap_port : port;
    setting.arguments = {"--nic", std::string("af_xdp:") + xdp_name, "--ip",
                         std::string(xdp_broker_address) + "/24"};
  } else if (where == transport::virtio_user) {
    static const virtual_switch peer;
    setting.host = switch_broker_address;
    setting.port = port == 0 ? tap_port : port;
    setting.arguments = {"--nic", "virtio_user:" + peer.path, "--ip", setting.host + "/24"};
  } else if (where == transport::shm) {
    static const scratch_folder sockets;
    setting.host = "127.0.0.3";
    setting.port = port == 0 ? free_port() : port;
    setting.unix_socket = std::string(sockets.path()) + "/" + std::to_string(setting.port);
    // The budget must cover a thousand clients on any machine. They touch little of it.
    setting.arguments = {
        "-a", "127.0.0.1", "--unix_socket", setting.unix_socket, "--memory_limit", "17179869184"};
  } else if (const emulated_card* const card = card_of(where)) {
    static_cast<void>(machine::running());
    setting.binary = machine::broker_inside();
    setting.host = card->inside();
    setting.port = port == 0 ? tap_port : port;
    // A worker that polls all the time would take the virtual machine's time from everything else.
    setting.arguments = {"--nic",  std::string("pci:") + card->pci,
                         "--ip",   card->inside() + "/24",
                         "--idle", "adaptive"};
  } else {
    setting.host = "127.0.0.1";
    setting.port = port == 0 ? free_port() : port;
    setting.arguments = {"-a", setting.host};
  }
  if (listens_on == 0) listens_on = setting.port;
  setting.arguments.insert(setting.arguments.end(), {"-p", std::to_string(listens_on)});
  std::string workers = variable("WIREBIRD_WORKERS");
  if (workers.empty()) workers = where == transport::virtio_2_queues ? "2" : "1";
  if (where != transport::oracle)
    setting.arguments.insert(setting.arguments.end(), {"--workers", workers, "--cores", "any"});
  if (where != transport::oracle && !variable("WIREBIRD_NO_IO_URING").empty())
    setting.arguments.emplace_back("--no-io-uring");
  return setting;
}

void attach_host(transport where) {
  if (!has_tap(where)) return;
  const control_socket control;
  control.give_address(tap_name, SIOCSIFADDR, tap_host_address);
  control.give_address(tap_name, SIOCSIFNETMASK, "255.255.255.0");
  control.bring_up(tap_name);
  if (speaks_ipv6(where) &&
      !succeeds("ip address replace " + host_address(where) + "/64 nodad dev " + tap_name))
    throw std::runtime_error("the TAP device takes no address of IPv6");
}

void leave_checksums_to_cards(bool wanted) {
  control_socket().offload_checksums(xdp_host_name, wanted);
}

std::string host_address(transport where) {
  if (const emulated_card* const card = card_of(where)) return card->outside();
  if (where == transport::virtio_user) return switch_host_address;
  if (speaks_ipv6(where)) return tap_host_ipv6;
  return where == transport::af_xdp ? xdp_host_address : tap_host_address;
}

bool device_exists(transport where) {
  if (where == transport::af_xdp)
    return succeeds(std::string("ip link show dev ") + xdp_name + " | grep -q prog/xdp");
  return has_tap(where) && control_socket().knows(tap_name);
}

std::string name_of(const testing::TestParamInfo<transport>& info) {
  switch (info.param) {
    case transport::kernel: return "kernel";
    case transport::tap: return "tap";
    case transport::af_xdp: return "af_xdp";
    case transport::virtio_user: return "virtio_user";
    case transport::shm: return "shm";
    case transport::nat: return "nat";
    case transport::oracle: return "oracle";
    case transport::virtio: return "virtio";
    case transport::virtio_2_queues: return "virtio_2_queues";
    case transport::e1000e: return "e1000e";
    case transport::vmxnet3: return "vmxnet3";
  }
  return "unknown";
}

}  // namespace wirebird::support
