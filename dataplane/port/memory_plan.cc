#include "dataplane/port/memory_plan.hh"

#include "dataplane/port/device/pci_device.hh"
#include "dataplane/port/ethdev/nic.hh"
#include "dataplane/port/frame_budget.hh"
#include "dataplane/port/memory.hh"

#include <algorithm>

namespace wirebird::port {

static_assert(frame_budget::usual_frame_bytes == frame_data_bytes);

std::size_t driver_bytes(nic_kind kind) noexcept {
  const bool has_rings_in_kernel = kind == nic_kind::tap || kind == nic_kind::af_xdp;
  return frame_budget::driver_bytes / (has_rings_in_kernel ? 4 : 1);
}

frame_pool_dpdk::shape shape_of_pool(const port_options& options, std::uint32_t mtu) {
  const nic_kind kind = options.nic.kind;
  const std::size_t in_rings = kind == nic_kind::tap ? 0 : nic::frames_in_rings(options.nic, mtu);
  const std::uint32_t bytes = nic::frame_bytes(options.nic, mtu);
  const std::size_t frames =
      frame_budget::worker_frames(options.frames_per_queue, bytes) + in_rings;
  // What the kernel holds when an AF_XDP socket closes is gone with it. A NIC's driver may lose any
  // number of frames, which the port reports.
  // memif without copies does not empty its rings.
  const std::size_t lost =
      kind == nic_kind::af_xdp || is_zero_copy_memif(options.nic) ? in_rings : 0;
  return {.frames = frames,
          .data_bytes = bytes,
          .for_hardware = options.nic.is_hardware(),
          .lost_at_end = options.nic.is_hardware() ? frames : lost};
}

frame_pool_dpdk::shape shape_of_pool(const port_options& options) {
  return shape_of_pool(options, options.nic.mtu.value_or(mtu_default));
}

int node_of(const port_options& options, unsigned worker) noexcept {
  return worker < options.nodes.size() ? options.nodes[worker] : -1;
}

namespace {

/// The frames of a worker without a node lie with the device.
void add_bytes_by_node(const port_options& options, std::vector<std::size_t>& bytes) {
  const std::vector<std::string>& addresses = options.nic.pci_addresses;
  const unsigned device = addresses.empty() ? 0 : node_of_pci(addresses.front());
  bytes.resize(std::max<std::size_t>(bytes.size(), device + 1));
  bytes[device] += driver_bytes(options.nic.kind);
  for (unsigned worker = 0; worker < options.workers; ++worker) {
    const int wanted = node_of(options, worker);
    const std::size_t node = wanted < 0 ? device : static_cast<unsigned>(wanted);
    bytes.resize(std::max(bytes.size(), node + 1));
    bytes[node] +=
        frame_pool_dpdk::memory_bytes(shape_of_pool(options), frame_budget::huge_page_bytes);
  }
}

}  // namespace

void add_requirements(const port_options& options, const hardware_survey& hardware,
                      eal_options& all) {
  const nic_spec& spec = options.nic;
  const auto bytes = [&](std::size_t page_bytes) {
    return driver_bytes(spec.kind) +
           options.workers * frame_pool_dpdk::memory_bytes(shape_of_pool(options), page_bytes);
  };
  all.huge_bytes += bytes(frame_budget::huge_page_bytes);
  // DPDK takes further huge pages when a driver needs them, but no further ordinary memory.
  all.ordinary_bytes += bytes(ordinary_page_bytes()) + hardware.queue_page_bytes;
  add_bytes_by_node(options, all.node_bytes);
  if (spec.is_hardware())
    all.has_virtual_addresses =
        hardware.has_virtual_addresses && (all.devices.empty() || all.has_virtual_addresses);
  for (const std::string& device : allowed_devices(spec)) all.devices.push_back(device);
  if (!spec.pci_addresses.empty()) all.has_pci = true;
  if (all.physical_reason.empty()) all.physical_reason = hardware.physical_reason;
  if (spec.name.starts_with("net_vdev_netvsc")) all.wants_vdev_netvsc = true;
  if (spec.kind == nic_kind::virtio_user || is_zero_copy_memif(spec)) all.shares_memory = true;
  all.no_huge = options.no_huge;
  all.debug_log = options.debug_log;
  all.debug_format = options.debug_format;
}

}  // namespace wirebird::port
