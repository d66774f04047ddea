#include "dataplane/port/tap/tap_device.hh"

#include "dataplane/port/device/interface_drops.hh"
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/device/interface_setter.hh"
#include "dataplane/port/device/local_mac.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

constexpr const char* tun_path = "/dev/net/tun";
/// The default of 1000 drops the packets of all clients when thousands send at once.
constexpr int queue_packets = 8192;

std::string why_not_open(int error) {
  const std::string path = tun_path;
  if (error == ENOENT || error == ENODEV || error == ENXIO)
    return path + " is missing: load the kernel module tun, or give the container this device";
  if (error == EACCES || error == EPERM)
    return "no right to open " + path + ": run as root, or give the container this device";
  return "cannot open " + path + ": " + std::strerror(error);
}

std::string why_not_attach(const std::string& name, bool existed, int error) {
  if (error == EPERM || error == EACCES)
    return "no right to open TAP device " + name +
           ": it takes CAP_NET_ADMIN in this network namespace";
  if (error == EINVAL && existed)
    return "network interface " + name +
           " exists and is no multi-queue TAP device: remove it or choose another name";
  return "cannot open TAP device " + name + ": " + std::strerror(error);
}

/// Queues of the multi-queue TAP device `name` that are open anywhere, also those switched off.
unsigned tap_queues(const std::string& name) {
  const auto facts = facts_of_interface(name);
  return facts ? facts->tun_queues : 0;
}

std::string served_by_another(const std::string& name) {
  return "TAP device " + name + " is in use by another process";
}

/// A short read consumes a whole packet.
void discard_queued_packets(const owned_descriptor& queue) {
  std::array<char, 64> head{};
  for (int count = 0; count < queue_packets; ++count)
    if (read(queue.get(), head.data(), head.size()) < 0) return;
}

}  // namespace

result<std::unique_ptr<driver>> tap_device::attach(const nic_spec& spec,
                                                   std::span<arena* const> memories) {
  if (tap_queues(spec.name) > 0) return std::unexpected(served_by_another(spec.name));
  std::unique_ptr<tap_device> made(new tap_device(spec, memories));
  if (std::string fault = made->open_descriptor(); !fault.empty())
    return std::unexpected(std::move(fault));
  // Two processes that start at the same moment both see two queues here, and both step back.
  if (tap_queues(spec.name) > 1) return std::unexpected(served_by_another(spec.name));
  return made;
}

tap_device::~tap_device() = default;

/// returns: why not, or an empty text.
std::string tap_device::open_descriptor() {
  const int descriptor = open(tun_path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0) return why_not_open(errno);
  descriptors_.emplace_back(descriptor);
  const bool existed = if_nametoindex(spec_.name.c_str()) != 0;
  ifreq request{};
  spec_.name.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_flags = IFF_TAP | IFF_NO_PI | IFF_MULTI_QUEUE | IFF_VNET_HDR;
  if (ioctl(descriptor, TUNSETIFF, &request) < 0) return why_not_attach(spec_.name, existed, errno);
  return {};
}

unsigned tap_device::queues_max() const noexcept {
  return 256;  // the kernel's MAX_TAP_QUEUES
}

std::string tap_device::start(pools frames, const rss_key&, eal_log&) {
  while (descriptors_.size() < frames.size())
    if (std::string fault = open_descriptor(); !fault.empty()) return fault;
  const tap_macs macs = macs_for(spec_.name);
  const auto before = facts_of_interface(spec_.name);
  if (!set_up_interface(macs.kernels)) return why_not_attach(spec_.name, false, errno);
  // Queues are read in any order, so a waiting ARP request with the kernel's previous address
  // could replace the new address in the workers' neighbour tables.
  if (before && before->mac != macs.kernels)
    for (const owned_descriptor& each : descriptors_) discard_queued_packets(each);
  memories_.resize(frames.size());
  for (std::size_t i = 0; i < frames.size(); ++i)
    queues_.push_back(std::make_unique<tap_queue>(descriptors_[i].get(), *frames[i], memories_[i],
                                                  spec_.offloads));
  drops_before_ = send_drops_of(spec_.name);
  facts_.mac = macs.ours;
  facts_.capabilities = {.verifies_checksums = spec_.offloads,
                         .fills_checksums = spec_.offloads,
                         .segments_tcp = spec_.offloads,
                         .sends_bursts = false,
                         .mtu = spec_.mtu.value_or(mtu_default)};
  // The kernel's queue counts a large segment as one packet.
  if (spec_.offloads) facts_.capabilities.receive_ring *= 16;
  facts_.limits.tso_mss_min = 1;
  facts_.path = "TAP";
  return {};
}

/// A device that persists remembers the header and the offloads of its last user.
/// returns: whether it worked; else errno says why not.
bool tap_device::set_up_interface(const mac_address& mac) const {
  const int header_bytes = sizeof(virtio_header);
  const unsigned long offloads = spec_.offloads ? TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6 : 0;
  const interface_setter interface(spec_.name);
  // In a user namespace the kernel refuses the change, and the device works without it.
  static_cast<void>(interface.lengthen_queue(queue_packets));
  return ioctl(descriptors_.front().get(), TUNSETVNETHDRSZ, &header_bytes) == 0 &&
         ioctl(descriptors_.front().get(), TUNSETOFFLOAD, offloads) == 0 &&
         interface.set_mac(mac) && (!spec_.mtu || interface.set_mtu(*spec_.mtu)) &&
         interface.bring_up();
}

device_losses tap_device::losses() const {
  const std::uint64_t drops = send_drops_of(spec_.name);
  device_losses all{.missed = drops - std::min(drops, drops_before_)};
  for (const auto& each : queues_) all.no_frame += each->without_frame();
  return all;
}

std::unique_ptr<device_watch> tap_device::watch() const {
  return watch_interface(spec_.name);
}

}  // namespace wirebird::port
