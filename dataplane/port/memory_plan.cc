#include "dataplane/port/memory_plan.hh"

#include "dataplane/port/device/pci_device.hh"
#include "dataplane/port/ethdev/nic.hh"
#include "dataplane/port/frame_budget.hh"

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

std::vector<std::size_t> bytes_by_node(const port_options& options) {
  const std::vector<std::string>& addresses = options.nic.pci_addresses;
  const unsigned device = addresses.empty() ? 0 : node_of_pci(addresses.front());
  std::vector<std::size_t> bytes(device + 1);
  bytes[device] = driver_bytes(options.nic.kind);
  for (unsigned worker = 0; worker < options.workers; ++worker) {
    const int wanted = node_of(options, worker);
    const std::size_t node = wanted < 0 ? device : static_cast<unsigned>(wanted);
    bytes.resize(std::max(bytes.size(), node + 1));
    bytes[node] +=
        frame_pool_dpdk::memory_bytes(shape_of_pool(options), frame_budget::huge_page_bytes);
  }
  if (bytes.size() == 1) bytes.clear();
  return bytes;
}

}  // namespace wirebird::port
