#include "dataplane/port/device/interface_setter.hh"

#include <cerrno>
#include <cstring>

#include <net/if.h>
#include <net/if_arp.h>
#include <net/route.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

ifreq request_for(const std::string& interface) {
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  return request;
}

sockaddr address_from(std::uint32_t host_order) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(host_order);
  sockaddr made;
  std::memcpy(&made, &address, sizeof made);
  return made;
}

sockaddr mask_of(unsigned prefix_length) {
  return address_from(prefix_length == 0 ? 0 : ~std::uint32_t{0} << (32 - prefix_length));
}

}  // namespace

interface_setter::interface_setter(const std::string& interface)
    : interface_(interface), socket_(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {}

bool interface_setter::set_mtu(std::uint32_t bytes) const {
  ifreq request = request_for(interface_);
  request.ifr_mtu = static_cast<int>(bytes);
  return ioctl(socket_.get(), SIOCSIFMTU, &request) == 0;
}

bool interface_setter::lengthen_queue(int packets) const {
  ifreq request = request_for(interface_);
  if (ioctl(socket_.get(), SIOCGIFTXQLEN, &request) != 0) return false;
  if (request.ifr_qlen >= packets) return true;
  request.ifr_qlen = packets;
  return ioctl(socket_.get(), SIOCSIFTXQLEN, &request) == 0;
}

bool interface_setter::set_mac(const mac_address& mac) const {
  ifreq request = request_for(interface_);
  request.ifr_hwaddr.sa_family = ARPHRD_ETHER;
  std::memcpy(request.ifr_hwaddr.sa_data, mac.octets.data(), mac.octets.size());
  return ioctl(socket_.get(), SIOCSIFHWADDR, &request) == 0;
}

bool interface_setter::set_address(const interface_address& wanted) const {
  ifreq request = request_for(interface_);
  request.ifr_addr = address_from(wanted.address.v4());
  if (ioctl(socket_.get(), SIOCSIFADDR, &request) != 0) return false;
  request.ifr_netmask = mask_of(wanted.prefix_length);
  return ioctl(socket_.get(), SIOCSIFNETMASK, &request) == 0;
}

bool interface_setter::bring_up() const {
  ifreq request = request_for(interface_);
  if (ioctl(socket_.get(), SIOCGIFFLAGS, &request) != 0) return false;
  request.ifr_flags = static_cast<short>(request.ifr_flags | IFF_UP);
  return ioctl(socket_.get(), SIOCSIFFLAGS, &request) == 0;
}

bool interface_setter::add_route(const static_route& wanted) const {
  std::string device = interface_;
  rtentry route{};
  route.rt_dst = address_from(wanted.network.address.v4());
  route.rt_genmask = mask_of(wanted.network.prefix_length);
  route.rt_flags = RTF_UP;
  if (wanted.kind == route_kind::gateway) {
    route.rt_gateway = address_from(wanted.gateway.v4());
    route.rt_flags |= RTF_GATEWAY;
  }
  route.rt_dev = device.data();
  return ioctl(socket_.get(), SIOCADDRT, &route) == 0 || errno == EEXIST;
}

}  // namespace wirebird::port
