#include "dataplane/port/ethdev/ethdev.hh"

#include <algorithm>
#include <cstring>

#include <rte_dev.h>

namespace wirebird::port {

namespace {

std::optional<std::uint16_t> port_of_device(const std::string& name) {
  std::uint16_t id = 0;
  if (rte_eth_dev_get_port_by_name(name.c_str(), &id) == 0) return id;
  for (id = rte_eth_find_next(0); id < RTE_MAX_ETHPORTS;
       id = rte_eth_find_next(static_cast<std::uint16_t>(id + 1))) {
    rte_eth_dev_info info{};
    if (rte_eth_dev_info_get(id, &info) == 0 && info.device != nullptr &&
        name == rte_dev_name(info.device))
      return id;
  }
  return std::nullopt;
}

}  // namespace

std::optional<ethdev> ethdev::find(const std::string& name) {
  const auto id = port_of_device(name);
  ethdev found;
  if (!id || rte_eth_dev_info_get(*id, &found.info) != 0) return std::nullopt;
  found.name = name;
  found.id = *id;
  found.quirks = quirks_of(found.info);
  if (rte_eth_dev_get_mtu(*id, &found.own_mtu) != 0) found.own_mtu = RTE_ETHER_MTU;
  if (found.quirks.usual_mtu != 0) found.own_mtu = found.quirks.usual_mtu;
  found.info.max_mtu = std::min(found.info.max_mtu, found.quirks.mtu_max);
  found.own_mtu = std::min(found.own_mtu, found.info.max_mtu);
  return found;
}

std::string unused_device_name(const std::string& driver) {
  unsigned number = 0;
  while (port_of_device(driver + std::to_string(number))) ++number;
  return driver + std::to_string(number);
}

link_state ethdev::link() const {
  if (has_failed) return {.device = name, .has_failed = true};
  rte_eth_link now{};
  // A driver that cannot tell has no cable to lose.
  const bool is_up = rte_eth_link_get_nowait(id, &now) != 0 || now.link_status == RTE_ETH_LINK_UP;
  const bool has_speed = is_up && now.link_speed != RTE_ETH_SPEED_NUM_UNKNOWN;
  return {.device = name,
          .is_up = is_up,
          .is_active = is_up,
          .speed_mbps = has_speed ? now.link_speed : 0};
}

// The thresholds and the negotiation stay as the driver has them.
int ethdev::set_pause(pause_mode mode) const {
  rte_eth_fc_conf settings{};
  if (const int error = rte_eth_dev_flow_ctrl_get(id, &settings); error != 0) return error;
  settings.mode = mode == pause_mode::on   ? RTE_ETH_FC_FULL
                  : mode == pause_mode::rx ? RTE_ETH_FC_RX_PAUSE
                  : mode == pause_mode::tx ? RTE_ETH_FC_TX_PAUSE
                                           : RTE_ETH_FC_NONE;
  return rte_eth_dev_flow_ctrl_set(id, &settings);
}

int ethdev::set_fec(fec_mode mode) const {
  const rte_eth_fec_mode wanted = mode == fec_mode::rs      ? RTE_ETH_FEC_RS
                                  : mode == fec_mode::baser ? RTE_ETH_FEC_BASER
                                  : mode == fec_mode::off   ? RTE_ETH_FEC_NOFEC
                                                            : RTE_ETH_FEC_AUTO;
  return rte_eth_fec_set(id, RTE_ETH_FEC_MODE_TO_CAPA(wanted));
}

void ethdev::add_statistics(std::vector<nic_statistic>& into) const {
  const int count = has_failed ? 0 : rte_eth_xstats_get_names(id, nullptr, 0);
  if (count <= 0) return;
  const auto size = static_cast<unsigned>(count);
  std::vector<rte_eth_xstat_name> names(size);
  std::vector<rte_eth_xstat> values(size);
  if (rte_eth_xstats_get_names(id, names.data(), size) != count) return;
  const int filled = rte_eth_xstats_get(id, values.data(), size);
  if (filled < 0 || filled > count) return;
  values.resize(static_cast<unsigned>(filled));
  for (const rte_eth_xstat& each : values) {
    if (each.id >= size) continue;
    const char* const text = names[each.id].name;
    into.push_back({name, {text, strnlen(text, RTE_ETH_XSTATS_NAME_SIZE)}, each.value});
  }
}

}  // namespace wirebird::port
