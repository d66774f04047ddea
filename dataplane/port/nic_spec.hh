#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/base/static_route.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::port {

/// Which driver the device has and where it comes from.
enum class nic_kind : std::uint8_t {
  tap,          ///< made at start: our end is the port, the other end an interface of the kernel
  af_xdp,       ///< an interface of the kernel, whose packets an XDP program hands to us
  pci,          ///< a NIC that a DPDK driver runs, or a bond of several
  vmbus,        ///< the synthetic NIC of Hyper-V and Azure
  vdev,         ///< any other virtual device that DPDK has a driver for
  virtio_user,  ///< DPDK's virtio driver on the vhost-user socket of a virtual switch
};

enum class bond_mode : std::uint8_t { none, active_backup, lacp };

/// Whether a NIC obeys pause frames (rx), and whether it sends them (tx).
enum class pause_mode : std::uint8_t { unchanged, off, rx, tx, on };

/// Forward error correction.
enum class fec_mode : std::uint8_t { unchanged, off, automatic, baser, rs };

/// Bytes of the largest IP packet, where neither `--nic` nor the device names another.
inline constexpr std::uint32_t mtu_default = 1500;
inline constexpr std::uint32_t jumbo_mtu_max = 9216;

/// Which device to own, as `--nic` names it.
struct nic_spec {
  nic_kind kind = nic_kind::tap;
  /// Interface (1 to 15 bytes), PCI addresses with domain and joined by `+`, UUID, device name or
  /// the path of a socket.
  std::string name;
  std::string arguments;             ///< for DPDK's driver: `KEY=VALUE`, separated by commas
  std::optional<std::uint32_t> mtu;  ///< 576 to 9216 bytes; on AF_XDP to 3300
  bool offloads = true;  ///< the device computes checksums and cuts segments, as far as it can
  std::vector<static_route> routes{};
  bool limits_sending = true;  ///< the send ring holds only what the link needs
  bool ecn = false;            ///< TCP negotiates explicit congestion notification
  bool diverts = true;         ///< false: the hash alone chooses the worker of a connection

  // pci, vmbus, tap
  std::uint16_t vlan = 0;  ///< 1 to 4094: frames have this tag on the wire, and only there; 0: none

  // af_xdp
  unsigned first_queue = 0;    ///< of the device's receive queues
  bool queues_chosen = false;  ///< `queue=` was given: the operator steers, others may stay unread
  unsigned busy_budget = 0;    ///< packets that one empty poll may process in the kernel; 0: none
  bool zero_copy = false;      ///< the device writes into our frames; else the kernel copies

  // pci, vmbus
  std::string host;  ///< interface through which the kernel uses the card, too; empty: it does not
  std::vector<std::string> pci_addresses{};  ///< the NIC, a bond's members, or a VMBus device's VF
  bool lro = false;                          ///< the device merges received segments, if it can

  // pci
  bond_mode bond = bond_mode::none;
  std::optional<bool> fast_lacp{};  ///< from `lacp_rate=`
  std::uint32_t speed_mbps = 0;     ///< the only speed that the link may have; 0: any
  bool autonegotiates = true;
  fec_mode fec = fec_mode::unchanged;
  bool exclusive = false;  ///< take all traffic of a NIC that the kernel's driver runs, too
  /// Else the kernel's interface on such a NIC; set by adopt_kernel_interface().
  std::string kernel_interface{};

  // pci, vmbus, virtio_user
  std::uint16_t receive_ring = 0;  ///< descriptors; 0: the default
  std::uint16_t send_ring = 0;
  bool interrupts = false;  ///< received packets wake a sleeping worker
  pause_mode pause = pause_mode::unchanged;

  // virtio_user
  bool listens = false;  ///< we create the socket, and the switch connects
  unsigned queue_pairs = 1;
  std::string mac{};

  /// Of vdev:net_vhost: the virtio driver at the other end has TSO and LRO.
  bool peer_offloads = false;

  [[nodiscard]] bool is_hardware() const noexcept {
    return kind == nic_kind::pci || kind == nic_kind::vmbus;
  }
};

/// Reads `tap:NAME`, `af_xdp:INTERFACE`, `pci:ADDRESS[+ADDRESS...]`, `vmbus:UUID`,
/// `virtio_user:PATH` and `vdev:NAME[,ARGUMENTS]`, with the options of
/// docs/running.md. Refuses names that the kernel refuses or that would not arrive at the driver as
/// written.
[[nodiscard]] result<nic_spec> parse_nic_spec(std::string_view text);

/// Whether the device is a memif client whose peer reads and writes our frames.
[[nodiscard]] inline bool is_zero_copy_memif(const nic_spec& spec) noexcept {
  return spec.kind == nic_kind::vdev && spec.arguments.find("zero-copy=yes") != std::string::npos;
}

/// As messages name the device: `TAP device wb0`, `interface eth1`, `PCI device 0000:01:00.0`.
[[nodiscard]] std::string shown(const nic_spec&);

}  // namespace wirebird::port
