#include "tests/faults/wire/station.hh"

#include <cstdlib>
#include <stdexcept>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <sys/socket.h>

namespace wirebird::faults {

std::string neighbour_of(const std::string& broker, unsigned number) {
  return broker.substr(0, broker.rfind('.') + 1) + std::to_string(number);
}

std::string device_towards(const std::string& broker) {
  const in_addr_t ours = ::inet_addr(neighbour_of(broker, 1).c_str());
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) throw std::runtime_error("no list of devices");
  std::string name;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    const auto* address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
    if (address != nullptr && address->sin_family == AF_INET && address->sin_addr.s_addr == ours)
      name = each->ifa_name;
  }
  ::freeifaddrs(all);
  if (name.empty()) throw std::runtime_error("no device leads to " + broker);
  return name;
}

void run_command(const std::string& command) {
  if (std::system(command.c_str()) != 0) throw std::runtime_error("failed: " + command);
}

station::station(const std::string& broker)
    : socket_(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0)) {
  const auto set = [this](int level, int option, const auto& value) {
    return ::setsockopt(socket_.number(), level, option, &value, sizeof value) == 0;
  };
  // By the last four bytes of the destination.
  std::array<sock_filter, 5> for_us{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 2),
                                     BPF_JUMP(BPF_JMP | BPF_JEQ, load_be32(&mac.octets[2]), 1, 0),
                                     BPF_JUMP(BPF_JMP | BPF_JEQ, ~0U, 0, 1), BPF_STMT(BPF_RET, ~0U),
                                     BPF_STMT(BPF_RET, 0)}};
  sockaddr_ll at{};
  at.sll_family = AF_PACKET;
  at.sll_protocol = htons(ETH_P_ALL);
  at.sll_ifindex = static_cast<int>(::if_nametoindex(device_towards(broker).c_str()));
  constexpr int buffer_bytes = 32 << 20;
  const bool is_ready =
      set(SOL_SOCKET, SO_ATTACH_FILTER, sock_fprog{for_us.size(), for_us.data()}) &&
      set(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1) && set(SOL_SOCKET, SO_RCVBUFFORCE, buffer_bytes) &&
      ::bind(socket_.number(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
  if (!is_ready) throw std::runtime_error("no packet socket");
}

void station::send(byte_view frame) const {
  ::send(socket_.number(), frame.data(), frame.size(), 0);
}

byte_view station::receive() {
  const ssize_t size = ::recv(socket_.number(), frame_.data(), frame_.size(), MSG_DONTWAIT);
  return {frame_.data(), size > 0 ? static_cast<std::size_t>(size) : 0};
}

}  // namespace wirebird::faults
