// DPDK's calls for the link of a port: its state, pause frames and FEC.
#include "tests/nics/fake/device.hh"

#include <cerrno>

namespace fake = wirebird::fake;
using fake::nic;

extern "C" {

int rte_eth_link_get_nowait(uint16_t, rte_eth_link* link) {
  *link = {};
  if (!nic().has_link) return 0;
  const std::uint32_t chosen = nic().is.applies_speed ? nic().conf.link_speeds : 0;
  const std::uint32_t speeds = chosen != 0 ? chosen : nic().is.speeds;
  const bool is_slow = speeds != 0 && (speeds & RTE_ETH_LINK_SPEED_25G) == 0;
  link->link_speed = is_slow ? RTE_ETH_SPEED_NUM_10G : RTE_ETH_SPEED_NUM_25G;
  if (nic().wire_mbps != 0) link->link_speed = nic().wire_mbps;
  link->link_status = RTE_ETH_LINK_UP;
  return 0;
}

int rte_eth_dev_flow_ctrl_get(uint16_t, rte_eth_fc_conf* settings) {
  if (!nic().is.sets_pause) return -ENOTSUP;
  settings->high_water = 1;
  return 0;
}

int rte_eth_dev_flow_ctrl_set(uint16_t, rte_eth_fc_conf* settings) {
  if (!nic().is.sets_pause) return -ENOTSUP;
  if (settings->high_water != 1) fake::violation("the thresholds of pause frames were lost");
  fake::say("pause mode " + std::to_string(settings->mode));
  return 0;
}

int rte_eth_fec_set(uint16_t, uint32_t modes) {
  if (!nic().is.sets_fec && fake::setting("FAKE_NIC_FEC").empty()) return -ENOTSUP;
  // ice_fec_set and i40e_fec_set of DPDK 24.11 and 25.11, which log nothing.
  if (modes == 0 || (modes & RTE_ETH_FEC_MODE_CAPA_MASK(NOFEC)) != 0) return -EINVAL;
  fake::say("FEC modes " + std::to_string(modes));
  return 0;
}

}  // extern "C"
