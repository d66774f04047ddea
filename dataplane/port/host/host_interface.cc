#include "dataplane/port/host/host_interface.hh"

#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/device/interface_setter.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

bool add_kernel_routes(const interface_setter& interface, const own_traffic& ours) {
  const auto add = [&](const static_route& route) {
    // The kernel refuses a gateway outside our network until a route puts it on the link.
    const interface_address gateway{route.gateway, 32};
    const bool is_outside = route.kind == route_kind::gateway && !is_subnet(gateway, ours.address);
    return (!is_outside || interface.add_route({gateway, {}, route_kind::on_link})) &&
           interface.add_route(route);
  };
  return (!ours.gateway || add({{ip_address::from_v4(0), 0}, *ours.gateway})) &&
         std::ranges::all_of(ours.routes, add);
}

}  // namespace

result<std::unique_ptr<host_interface>> host_interface::open(const std::string& name,
                                                             const mac_address& mac,
                                                             std::uint32_t mtu,
                                                             const own_traffic& ours) {
  const bool is_new = !facts_of_interface(name);
  const int descriptor = ::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  std::unique_ptr<host_interface> made(new host_interface(name, descriptor));
  ifreq request{};
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_flags = IFF_TAP | IFF_NO_PI;
  const interface_setter interface(name);
  const bool is_set = descriptor >= 0 && ioctl(descriptor, TUNSETIFF, &request) == 0 &&
                      interface.set_mac(mac) && interface.set_mtu(mtu) &&
                      (!is_new || interface.set_address(ours.address)) && interface.bring_up() &&
                      (!is_new || add_kernel_routes(interface, ours));
  if (is_set) return made;
  return std::unexpected("cannot make the host's interface " + name + ": " + std::strerror(errno));
}

std::string host_interface::limit_mtu(std::uint32_t mtu_max) {
  const auto facts = facts_of_interface(name_);
  if (!facts || facts->mtu <= mtu_max) return {};
  const std::string result = interface_setter(name_).set_mtu(mtu_max)
                                 ? "it was lowered again"
                                 : std::string("it cannot be lowered: ") + std::strerror(errno);
  if (std::exchange(reported_mtu_, facts->mtu) == facts->mtu) return {};
  const std::string raised = std::to_string(facts->mtu);
  return name_ + ": the MTU was raised to " + raised + ", but the NIC was opened with " +
         std::to_string(mtu_max) + "; " + result + ". Add mtu=" + raised + " to --nic to use it";
}

}  // namespace wirebird::port
