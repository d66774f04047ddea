#include "dataplane/port/ethdev/nic.hh"

#include "dataplane/port/device/local_mac.hh"
#include "dataplane/port/ethdev/bond.hh"
#include "dataplane/port/ethdev/nic_offloads.hh"
#include "dataplane/port/ethdev/ring_settings.hh"
#include "dataplane/port/frame_budget.hh"
#include "dataplane/port/offload/headers.hh"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <set>

#include <rte_dev.h>
#include <rte_errno.h>
#include <rte_ethdev.h>

namespace wirebird::port {

namespace {

/// `asked`: one of the sizes in `spec`.
std::uint16_t ring_frames(const nic_spec& spec, std::uint16_t asked) noexcept {
  if (asked != 0) return asked;
  return spec.kind == nic_kind::af_xdp ? xdp_device::ring_frames : frame_budget::ring_entries;
}

/// The size of all rings of a virtio-user device. A queue may use fewer descriptors.
std::uint16_t virtio_ring_entries(const nic_spec& spec) noexcept {
  return std::max(ring_frames(spec, spec.receive_ring), ring_frames(spec, spec.send_ring));
}

std::string failure(const nic_spec& spec, const std::string& what, int error, eal_log& log) {
  std::string cause = log.last_after("Kernel error message: ");  // libbpf's, the most telling
  if (cause.empty() && spec.is_hardware()) cause = log.take_errors_as_text();
  if (cause.empty()) cause = log.last_line();
  if (cause.empty()) cause = rte_strerror(error < 0 ? -error : error);
  if (spec.kind == nic_kind::af_xdp) cause += xdp_device::mtu_remedy(spec);
  return shown(spec) + " " + what + ": " + cause;
}

std::string too_few_interrupts(std::size_t queues) {
  return "its driver has too few for " + std::to_string(queues) + " queues";
}

}  // namespace

std::size_t nic::frames_in_rings(const nic_spec& spec, std::uint32_t mtu) noexcept {
  if (spec.kind == nic_kind::af_xdp) return std::size_t{2} * xdp_device::ring_frames;
  // A VF behind a VMBus device has rings of its own.
  const std::size_t devices = spec.pci_addresses.size() + (spec.kind == nic_kind::pci ? 0 : 1);
  return devices * frame_budget::device_frames(
                       frame_bytes(spec, mtu), spec.lro && spec.is_hardware(),
                       ring_frames(spec, spec.receive_ring), ring_frames(spec, spec.send_ring));
}

std::uint32_t nic::frame_bytes(const nic_spec& spec, std::uint32_t mtu) noexcept {
  // A switch fills a few long buffers much faster than many short ones.
  if (spec.kind == nic_kind::virtio_user && spec.lro && spec.offloads) mtu = std::max(mtu, 9000U);
  if (spec.kind != nic_kind::af_xdp) return frame_budget::frame_bytes(mtu);
  return std::max(frame_data_bytes, xdp_device::headroom_bytes + ethernet_bytes + mtu);
}

result<std::unique_ptr<driver>> nic::attach(const nic_spec& spec, const own_traffic& ours,
                                            unsigned queues, eal_log& log) {
  std::unique_ptr<nic> made(new nic(spec, ours, queues));
  std::string fault;
  if (spec.is_hardware())
    fault = made->find_hardware(log);
  else if (spec.kind == nic_kind::virtio_user)
    fault = made->add_virtio_user(log).error_or("");
  else if (spec.kind == nic_kind::vdev)
    fault = made->add_virtual(spec.name, spec.arguments, log);
  else
    fault = made->add_virtual(unused_device_name("net_af_xdp"), xdp_device::arguments(spec, queues),
                              log);
  if (!fault.empty()) return std::unexpected(std::move(fault));
  return made;
}

/// DPDK probed the devices when it started, and only its log has the reason of a failure.
std::string nic::find_hardware(eal_log& log) {
  for (const std::string& name :
       spec_.kind == nic_kind::pci ? spec_.pci_addresses : std::vector{spec_.name}) {
    auto found = ethdev::find(name);
    if (!found) {
      const std::string errors = log.take_errors_as_text();
      return shown(spec_) + " could not be opened: " +
             (errors.empty() ? "no driver of DPDK has taken " + name +
                                   "; on Debian each is a package named librte-net-*"
                             : errors);
    }
    members_.push_back(std::move(*found));
  }
  if (spec_.bond == bond_mode::none) {
    device_ = members_.front().id;
    return {};
  }
  const auto queues = static_cast<std::uint16_t>(std::min(workers_, queues_max()));
  device_ = make_bond(spec_.bond, members_, queues).value_or(no_device);
  return device_ != no_device ? "" : failure(spec_, "could not be created", EINVAL, log);
}

std::string nic::add_virtual(const std::string& name, const std::string& arguments, eal_log& log) {
  log.clear();
  const int error = rte_eal_hotplug_add("vdev", name.c_str(), arguments.c_str());
  auto found = error == 0 ? ethdev::find(name) : std::nullopt;
  if (!found) return failure(spec_, "could not be opened", error != 0 ? error : ENODEV, log);
  device_ = found->id;
  members_.push_back(std::move(*found));
  if (relay_ == nullptr && name.starts_with("net_virtio_user") &&
      arguments.find("path=/dev/vhost") == std::string::npos)
    facts_.add_notice(shown(spec_) +
                      " does not survive a restart of its peer: use --nic virtio_user:PATH");
  return {};
}

result<> nic::add_virtio_user(eal_log& log) {
  const unsigned pairs = std::min(spec_.queue_pairs, workers_);
  auto opened = vhost::relay::open(spec_.name, spec_.listens, pairs);
  if (!opened) return std::unexpected(shown(spec_) + ": " + opened.error());
  relay_ = std::move(*opened);
  const std::string mac = spec_.mac.empty() ? to_string(macs_for(spec_.name).ours) : spec_.mac;
  std::string fault = add_virtual(unused_device_name("net_virtio_user"),
                                  "path=" + relay_->driver_path() + ",mac=" + mac +
                                      ",queues=" + std::to_string(pairs) +
                                      ",queue_size=" + std::to_string(virtio_ring_entries(spec_)),
                                  log);
  if (!fault.empty()) return std::unexpected(std::move(fault));
  return {};
}

int nic::memory_node() const noexcept {
  return rte_eth_dev_socket_id(members_.front().id);
}

unsigned nic::queues_max() const noexcept {
  std::uint16_t most = UINT16_MAX;
  for (const ethdev& each : members_)
    most =
        std::min({most, each.info.max_rx_queues, each.info.max_tx_queues, each.quirks.queues_max});
  if (std::ranges::any_of(members_, &driver_quirks::needs_power_of_two_queues, &ethdev::quirks))
    return std::bit_floor(std::clamp<unsigned>(most, 1, workers_));
  return std::max<unsigned>(1, most);
}

std::uint32_t nic::own_mtu() const noexcept {
  if (!spec_.is_hardware()) return mtu_default;
  std::uint32_t least = jumbo_mtu_max;
  for (const ethdev& each : members_) least = std::min<std::uint32_t>(least, each.own_mtu);
  return least;
}

std::string nic::start(pools frames, const rss_key& key, eal_log& log) {
  log.clear();
  const auto queues = static_cast<std::uint16_t>(frames.size());
  if (spec_.interrupts && spec_.bond != bond_mode::none)
    fall_back_to_polling("DPDK's bonding driver has none");
  std::string fault = choose_mtu(*frames.front());
  if (fault.empty()) fault = choose_speed().error_or("");
  if (fault.empty()) fault = configure(queues, key, log);
  if (fault.empty()) fault = set_mtu(log);
  if (!fault.empty()) return fault;
  const bool is_xdp = spec_.kind == nic_kind::af_xdp;
  const xdp_descriptors earlier = is_xdp ? own_xdp_descriptors({}) : xdp_descriptors{};
  int error = start_device(frames, log);
  rte_ether_addr address{};
  if (error == 0) error = rte_eth_macaddr_get(device_, &address);
  if (error != 0) return failure(spec_, "could not be started", error, log);
  std::memcpy(facts_.mac.octets.data(), address.addr_bytes, facts_.mac.octets.size());
  if (const result<> enough = check_free_frames(frames); !enough) return enough.error();
  if (members_.front().quirks.hides_ring_size) measure_receive_ring(*frames.front());
  facts_.limits = limits_of(members_, granted_, spec_, send_ring_, frames.front()->mempool());
  for (const auto& pool : frames) pool->flush_cache();
  fault = is_xdp ? take_over_xdp(earlier) : direct_traffic(queues, key);
  if (!fault.empty()) return fault;
  if (const result<> set = apply_link_options(queues, log); !set) return set.error();
  if (xdp_ == nullptr) wait_for_link();
  check_speed();
  return make_queues(queues, log).error_or("");
}

/// No driver reports how many queues can have interrupts. ixgbe does not start with more than 15.
int nic::start_device(pools frames, eal_log& log) {
  const auto attempt = [&] {
    const int error = set_up_queues(frames);
    return error != 0 ? error : rte_eth_dev_start(device_);
  };
  const auto queues = static_cast<std::uint16_t>(frames.size());
  const std::string earlier_notice = facts_.notice;
  int error = attempt();
  if (error == 0 || !spec_.interrupts || !spec_.is_hardware() || queues == 1) return error;
  log.clear();
  facts_.notice = earlier_notice;
  fall_back_to_polling(too_few_interrupts(queues));
  granted_.intr_conf.rxq = 0;
  error = rte_eth_dev_configure(device_, queues, queues, &granted_);
  return error != 0 ? error : attempt();
}

result<> nic::make_queues(std::uint16_t count, eal_log& log) {
  const bool fills_ip_checksum = (granted_.txmode.offloads & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) != 0;
  const auto buffers_before_cleanup = static_cast<std::uint16_t>(
      quirks_of(info_).cleanup_needs_used_ring ? facts_.sent_frames_kept : 0);
  for (std::uint16_t index = 0; index < count; ++index)
    queues_.emplace_back(
        ethdev_queue::place{.device = device_,
                            .index = index,
                            .descriptor = xdp_ != nullptr ? xdp_->descriptor(index) : -1,
                            .verifies_checksums = facts_.capabilities.verifies_checksums,
                            .fills_ip_checksum = fills_ip_checksum,
                            .limits = facts_.limits,
                            .cleanup = cleanup_of(info_),
                            .buffers_before_cleanup = buffers_before_cleanup,
                            .is_read_by_core = relay_ != nullptr,
                            .copies_large_segments = spec_.peer_offloads});
  for (std::uint16_t index = 0; relay_ != nullptr && index < count; ++index)
    if (const std::uint16_t* const used = relay_->sent_index(index))
      queues_[index].use_backlog({*used, virtio_ring_entries(spec_)});
  if (quirks_of(info_).discards_chains)
    for (ethdev_queue& each : queues_)
      each.count_descriptors(static_cast<std::uint16_t>(send_ring_ - 1));
  if (quirks_of(members_.front().info).unmaps_rings_during_bursts) {
    for (ethdev_queue& each : queues_) memif_queues_.push_back(std::make_unique<memif_queue>(each));
    if (!memif_queue::activate_guard())
      facts_.add_notice("This build of DPDK's memif driver can crash when its peer disconnects");
  }
  if (!spec_.interrupts) return {};
  return open_interrupts(log);
}

result<> nic::open_interrupts(eal_log& log) {
  log.clear();
  std::set<int> vectors;
  for (std::size_t index = 0; index < queues_.size(); ++index) {
    const int error = queues_[index].use_interrupt(interrupt_mask_);
    if (error != 0 && index == 0)
      return std::unexpected(failure(spec_, "has no receive interrupts", error, log));
    // DPDK reports success for queues that share a vector, but wakes only the first one's worker.
    const int vector = rte_eth_dev_rx_intr_ctl_q_get_fd(device_, static_cast<std::uint16_t>(index));
    if (error != 0 || (vector >= 0 && !vectors.insert(vector).second)) {
      fall_back_to_polling(too_few_interrupts(queues_.size()));
      return {};
    }
  }
  facts_.path += ", interrupts";
  return {};
}

void nic::fall_back_to_polling(const std::string& reason) {
  spec_.interrupts = false;
  for (ethdev_queue& each : queues_) each.end_interrupt();
  facts_.add_notice(shown(spec_) + " runs without interrupts, because " + reason +
                    ": idle workers poll instead");
}

std::string nic::choose_mtu(frame_pool_dpdk& pool) {
  std::uint32_t& mtu = facts_.capabilities.mtu;
  mtu = spec_.mtu.value_or(own_mtu());
  for (const ethdev& each : members_)
    if (spec_.is_hardware() && mtu > each.info.max_mtu)
      return shown(spec_) + " takes an MTU of at most " + std::to_string(each.info.max_mtu) +
             ", not " + std::to_string(mtu);
  if (frame_headroom_bytes + frame_bytes(spec_, mtu) >
      rte_pktmbuf_data_room_size(&pool.mempool())) {
    facts_.add_notice(shown(spec_) + " runs with an MTU of " + std::to_string(mtu_default) +
                      ", because no memory was reserved for its own: add mtu=" +
                      std::to_string(mtu) + " to --nic");
    mtu = mtu_default;
  }
  return {};
}

std::string nic::configure(std::uint16_t queues, const rss_key& key, eal_log& log) {
  if (!spec_.kernel_interface.empty()) {
    auto isolated = flow_isolation::begin(device_, ours_);
    if (!isolated)
      facts_.add_notice(shown(spec_) + " takes all traffic from the kernel's interface " +
                        spec_.kernel_interface + ", because flow isolation failed: " +
                        isolated.error() + "; the option exclusive confirms that");
    isolation_ = std::move(isolated).value_or(nullptr);
  }
  int error = rte_eth_dev_info_get(device_, &info_);
  if (error == 0) {
    granted_.rxmode.mtu = facts_.capabilities.mtu;
    choose_offloads(granted_, info_, members_, spec_);
    granted_.intr_conf.rmv = (*info_.dev_flags & RTE_ETH_DEV_INTR_RMV) != 0 ? 1 : 0;
    granted_.intr_conf.rxq = spec_.interrupts ? 1 : 0;
    if (queues > 1) ask_for_rss(granted_, info_, key);
    error = rte_eth_dev_configure(device_, queues, queues, &granted_);
  }
  // The defaults of the rings may depend on the configuration.
  if (error == 0) error = rte_eth_dev_info_get(device_, &info_);
  if (error != 0) return failure(spec_, "could not be configured", error, log);
  port_capabilities& can = facts_.capabilities;
  can.verifies_checksums = (granted_.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_CKSUM) != 0;
  can.fills_checksums = granted_.txmode.offloads != 0;
  can.segments_tcp = (granted_.txmode.offloads & RTE_ETH_TX_OFFLOAD_TCP_TSO) != 0 ||
                     (spec_.peer_offloads && can.fills_checksums);
  return {};
}

/// Configuring does not reach every device. A bond makes this call for its members.
std::string nic::set_mtu(eal_log& log) {
  const ethdev& only = members_.front();
  const auto mtu = static_cast<std::uint16_t>(facts_.capabilities.mtu);
  if (!spec_.is_hardware() || spec_.bond != bond_mode::none) return {};
  if (mtu == only.own_mtu && !only.quirks.needs_mtu_call) return {};
  const int error = rte_eth_dev_set_mtu(device_, mtu);
  if (error == 0 || mtu == only.own_mtu) return {};
  if (error == -ENOTSUP && mtu <= only.quirks.mtu_max_without_call) return {};
  return failure(spec_, "refuses an MTU of " + std::to_string(mtu), error, log);
}

int nic::set_up_queues(pools frames) {
  std::uint16_t receive_ring = ring_frames(spec_, spec_.receive_ring);
  std::uint16_t send_ring = ring_frames(spec_, spec_.send_ring);
  if ((granted_.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_LRO) != 0 &&
      std::ranges::all_of(members_, &driver_quirks::reserves_descriptors_for_lro, &ethdev::quirks))
    receive_ring =
        frame_budget::lro_ring_entries(frame_bytes(spec_, facts_.capabilities.mtu), receive_ring);
  if (spec_.kind != nic_kind::af_xdp) {
    const std::pair asked(receive_ring, send_ring);
    const int error = rte_eth_dev_adjust_nb_rx_tx_desc(device_, &receive_ring, &send_ring);
    if (error != 0) return error;
    if (spec_.receive_ring + spec_.send_ring > 0 && asked != std::pair(receive_ring, send_ring))
      facts_.add_notice(shown(spec_) + " runs with rx_ring=" + std::to_string(receive_ring) +
                        " and tx_ring=" + std::to_string(send_ring) +
                        ", the nearest sizes that it has");
    facts_.sent_frames_kept = send_ring * members_.size();
    facts_.receive_ring_frames = receive_ring * members_.size();
  }
  send_ring_ = send_ring;
  // A longer ring is a reserve for bursts, which larger windows would use up.
  facts_.capabilities.receive_ring =
      std::min({receive_ring, ring_frames(spec_, spec_.receive_ring), frame_budget::ring_entries});
  const rte_eth_rxconf receiving = receive_ring_settings(info_, spec_, frames.size());
  rte_eth_txconf sending = send_ring_settings(info_, granted_);
  // virtio frees sent buffers once all but this many entries are done. By default that is so late
  // that lent blocks have left the cache.
  if (relay_ != nullptr)
    sending.tx_free_thresh = static_cast<std::uint16_t>(virtio_ring_entries(spec_) - 4);
  const auto node = static_cast<unsigned>(memory_node());
  for (std::size_t index = 0; index < frames.size(); ++index) {
    const auto queue = static_cast<std::uint16_t>(index);
    int error = rte_eth_rx_queue_setup(device_, queue, receive_ring, node, &receiving,
                                       &frames[index]->mempool());
    if (error != 0) return error;
    error = rte_eth_tx_queue_setup(device_, queue, send_ring, node, &sending);
    if (error != 0) return error;
    frames[index]->flush_cache();
  }
  return 0;
}

void nic::measure_receive_ring(const frame_pool_dpdk& pool) {
  if (pool.in_use() == 0 || pool.in_use() >= facts_.receive_ring_frames) return;
  facts_.receive_ring_frames = pool.in_use();
  const auto frames = static_cast<std::uint16_t>(pool.in_use() / members_.size());
  if (frames < facts_.capabilities.receive_ring) facts_.capabilities.receive_ring = frames;
  if (spec_.receive_ring != 0)
    facts_.add_notice(shown(spec_) + " runs with rx_ring=" + std::to_string(frames) +
                      ", because its host offers no longer ring");
}

/// No driver reports how many frames it takes. It must leave half of the worker's share.
result<> nic::check_free_frames(pools frames) const {
  for (const auto& pool : frames) {
    const std::size_t share = pool->size() - frames_in_rings(spec_, facts_.capabilities.mtu);
    const std::size_t needed = facts_.sent_frames_kept + share / 2;
    if (spec_.is_hardware() && pool->available() < needed)
      return std::unexpected(shown(spec_) + " leaves " + std::to_string(pool->available()) +
                             " of " + std::to_string(pool->size()) +
                             " frames free, and a worker needs " + std::to_string(needed) +
                             ": try without lro, jumbo frames and driver arguments");
  }
  return {};
}

nic::~nic() {
  xdp_.reset();
  if (relay_ != nullptr) relay_->detach();
  for (ethdev_queue& each : queues_) each.end_interrupt();
  const auto close = [](std::uint16_t device) {
    rte_eth_dev_stop(device);
    rte_eth_dev_close(device);
  };
  if (spec_.bond != bond_mode::none && device_ != no_device) close(device_);
  for (const ethdev& each : members_) close(each.id);
}

}  // namespace wirebird::port
