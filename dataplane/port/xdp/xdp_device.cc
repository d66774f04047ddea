#include "dataplane/port/xdp/xdp_device.hh"

#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/device/interface_rss.hh"
#include "dataplane/port/offload/headers.hh"
#include "dataplane/port/xdp/xdp_library.hh"
#include "dataplane/port/xdp/xdp_sockets.hh"

#include <algorithm>

#include <rte_eal.h>

namespace wirebird::port {

namespace {

/// On ordinary pages most frames cross from one page to another that lies elsewhere.
bool may_zero_copy(const nic_spec& spec) noexcept {
  return spec.zero_copy && rte_eal_has_hugepages() != 0;
}

}  // namespace

std::string xdp_device::arguments(const nic_spec& spec, unsigned queues) {
  settle_xdp_library();
  // libxdp insists on native XDP. Given the same program by name, the driver lets the kernel
  // choose.
  const std::string program = default_xdp_program();
  return "iface=" + spec.name + ",start_queue=" + std::to_string(spec.first_queue) +
         ",queue_count=" + std::to_string(queues) +
         ",busy_budget=" + std::to_string(spec.busy_budget) +
         ",force_copy=" + (may_zero_copy(spec) ? "0" : "1") +
         (program.empty() ? "" : ",xdp_prog=" + program);
}

result<std::unique_ptr<xdp_device>> xdp_device::take_over(const nic_spec& spec,
                                                          const own_traffic& ours,
                                                          const xdp_descriptors& opened,
                                                          std::uint32_t frame_bytes,
                                                          device_facts& properties) {
  auto link = xdp_link::take_over(spec.name, ours, opened.maps.empty() ? -1 : opened.maps.back());
  if (!link) return std::unexpected(std::move(link.error()));
  std::unique_ptr<xdp_device> device(new xdp_device);
  device->link_ = std::move(*link);
  device->sockets_ = opened.sockets;
  const bool zero_copy = !device->sockets_.empty() && is_zero_copy(device->sockets_.front());
  properties.path =
      std::string("AF_XDP, ") + (device->link_->is_native() ? "native" : "generic") +
      (zero_copy ? ", zero copy" : ", copied") +
      (spec.busy_budget > 0 ? ", busy budget " + std::to_string(spec.busy_budget) : "");
  const auto interface = facts_of_interface(spec.name);
  const std::uint32_t mtu = interface ? interface->mtu : mtu_default;
  const std::uint32_t fits = frame_bytes - headroom_bytes - ethernet_bytes;
  properties.capabilities.mtu = std::min(mtu, properties.capabilities.mtu);
  if (!spec.queues_chosen) properties.rss = rss_of_interface(spec.name);
  if (spec.zero_copy && !zero_copy)
    properties.add_notice(shown(spec) + " is read with copies: zero copy takes " +
                          (may_zero_copy(spec) ? "a driver that has it" : "huge pages"));
  if (mtu > fits)
    properties.add_notice(shown(spec) + " has an MTU of " + std::to_string(mtu) +
                          "; packets longer than " + std::to_string(fits) +
                          " bytes do not fit a frame and are lost: ip link set " + spec.name +
                          " mtu " + std::to_string(properties.capabilities.mtu));
  return device;
}

std::string xdp_device::mtu_remedy(const nic_spec& spec) {
  const auto interface = facts_of_interface(spec.name);
  if (!interface || interface->mtu <= mtu_default) return {};
  const std::uint32_t wanted = spec.mtu.value_or(mtu_default);
  return "; its MTU of " + std::to_string(interface->mtu) +
         " may be more than its driver allows with XDP: ip link set " + spec.name + " mtu " +
         std::to_string(wanted < interface->mtu ? wanted : mtu_default);
}

device_losses xdp_device::losses() const {
  device_losses all;
  for (const int socket : sockets_) all += losses_of(socket);
  return all;
}

}  // namespace wirebird::port
