// What the main thread asks of a device that has been started.
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/ethdev/bond.hh"
#include "dataplane/port/ethdev/dma_mapping.hh"
#include "dataplane/port/ethdev/nic.hh"

#include <algorithm>
#include <utility>

#include <rte_ethdev.h>
#include <rte_timer.h>

namespace wirebird::port {

std::unique_ptr<device_watch> nic::watch() const {
  const std::string interface = interface_of(spec_);
  if (spec_.kind == nic_kind::af_xdp)
    return watch_interface(interface, interface_settings{facts_.mac, facts_.capabilities.mtu});
  if (!interface.empty()) return watch_interface(interface);
  std::vector<std::uint16_t> devices;
  devices.reserve(members_.size());
  for (const ethdev& each : members_) devices.push_back(each.id);
  return watch_events(devices);
}

std::vector<link_state> nic::links() const {
  if (relay_ != nullptr) {
    const bool is_up = relay_->take_link_state();
    return {{.device = spec_.name, .is_up = is_up, .is_active = is_up, .speed_mbps = 0}};
  }
  if (const std::string interface = interface_of(spec_); !interface.empty()) {
    const auto found = facts_of_interface(interface);
    const bool is_up = !found || found->has_carrier;  // the watch reports one that is gone
    return {{.device = spec_.name, .is_up = is_up, .is_active = is_up, .speed_mbps = 0}};
  }
  // ENA's watchdog is a timer of the thread that started the device. It alone reports a reset.
  rte_timer_manage();
  std::vector<link_state> all;
  for (const ethdev& each : members_) {
    link_state& link = all.emplace_back(each.link());
    if (link.is_up && spec_.bond != bond_mode::none)
      link.is_active = is_active_member(device_, spec_.bond, each);
    if (link.is_up && spec_.bond == bond_mode::lacp)
      link.awaits_lacp = !has_joined(device_, members_, each);
  }
  return all;
}

std::uint32_t nic::wire_mbps(std::span<const link_state> all) const {
  if (spec_.kind == nic_kind::af_xdp) return wire_mbps_of(spec_.name);
  if (!spec_.is_hardware() ||
      std::ranges::any_of(members_, &driver_quirks::has_nominal_speed, &ethdev::quirks))
    return 0;
  std::uint32_t sum = 0;
  for (const link_state& each : all) {
    if (!each.is_active) continue;
    if (each.speed_mbps == 0) return 0;
    sum += each.speed_mbps;
  }
  return sum;
}

result<> nic::remove_members(std::uint32_t failed) {
  for (std::size_t i = 0; spec_.bond != bond_mode::none && i < members_.size(); ++i) {
    if ((failed >> i & 1) == 0 || std::exchange(members_[i].has_failed, true)) continue;
    if (std::ranges::none_of(members_, &link_state::is_up, &ethdev::link) ||
        !remove_from_bond(device_, members_[i]))
      return std::unexpected(
          members_[i].name +
          " was removed or reset, and no other member of the bond can take over");
  }
  return {};
}

std::vector<nic_statistic> nic::statistics() const {
  std::vector<nic_statistic> all;
  if (spec_.is_hardware())
    for (const ethdev& each : members_) each.add_statistics(all);
  return all;
}

std::string nic::map_for_dma(mutable_bytes memory) {
  if (relay_ != nullptr) return relay_->share(memory).error_or("");
  if (spec_.peer_offloads) return {};  // its driver copies on our thread
  std::vector<rte_device*> devices;
  devices.reserve(members_.size());
  for (const ethdev& each : members_) devices.push_back(each.info.device);
  return map_memory(devices, memory);
}

void nic::attach_peer() {
  if (relay_ != nullptr) relay_->attach();
}

std::optional<port_set> nic::shared_ports() const noexcept {
  return xdp_ != nullptr ? std::optional(xdp_->ports()) : std::nullopt;
}

std::string nic::take_ports(std::uint16_t first, std::uint16_t last) {
  const std::string fault = isolation_ != nullptr ? isolation_->take_ports(first, last) : "";
  if (fault.empty()) return {};
  return "refuses a flow rule for TCP port " + std::to_string(first) + ": " + fault;
}

device_losses nic::losses() const {
  if (xdp_ != nullptr) return xdp_->losses();
  rte_eth_stats stats{};
  if (rte_eth_stats_get(device_, &stats) != 0) return {};
  if (spec_.bond == bond_mode::active_backup) stats.imissed = missed_.read(device_, members_);
  return {.missed = stats.imissed,
          .receive_errors = stats.ierrors,
          .no_frame = stats.rx_nombuf,
          .send_errors = stats.oerrors};
}

}  // namespace wirebird::port
