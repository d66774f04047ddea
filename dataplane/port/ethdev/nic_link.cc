// The steps of a device's start that concern its link: speed, FEC, pause frames and the LACP rate.
#include "dataplane/port/ethdev/bond.hh"
#include "dataplane/port/ethdev/nic.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include <rte_errno.h>
#include <rte_ethdev.h>

namespace wirebird::port {

namespace {

constexpr auto link_poll = std::chrono::milliseconds(50);
constexpr int link_polls_max = 100;  // five seconds: autonegotiation takes up to three

/// returns: 0 for a speed that DPDK does not know.
std::uint32_t speed_flag(std::uint32_t mbps) {
  return rte_eth_speed_bitflag(mbps, RTE_ETH_LINK_FULL_DUPLEX);
}

std::string offered_speeds(const ethdev& device) {
  std::string list;
  for (const std::uint32_t mbps :
       {10U, 100U, 1000U, 2500U, 5000U, 10'000U, 20'000U, 25'000U, 40'000U, 50'000U, 56'000U,
        100'000U, 200'000U, 400'000U, 800'000U})
    if ((device.info.speed_capa & speed_flag(mbps)) != 0)
      list += (list.empty() ? "" : ", ") + std::to_string(mbps);
  return list.empty() ? "no choice of speed" : list + " Mbit/s";
}

}  // namespace

/// A bond passes the speed on to its members.
result<> nic::choose_speed() {
  if (spec_.speed_mbps == 0) return {};
  granted_.link_speeds = speed_flag(spec_.speed_mbps);
  for (const ethdev& each : members_)
    if ((each.info.speed_capa & granted_.link_speeds) == 0)
      return error_result(shown(spec_) + " refuses speed=" + std::to_string(spec_.speed_mbps) +
                          ": " + each.name + " offers " + offered_speeds(each));
  if (!spec_.autonegotiates) granted_.link_speeds |= RTE_ETH_LINK_SPEED_FIXED;
  return {};
}

result<> nic::apply_link_options(std::uint16_t queues, eal_log& log) const {
  const auto refusal = [&](const char* option, int error) {
    const std::string logged = log.take_errors_as_text();
    return error_result(shown(spec_) + " refuses the option " + option + ": " +
                        (logged.empty() ? rte_strerror(-error) : logged));
  };
  log.clear();
  for (const ethdev& each : members_) {
    if (spec_.fec != fec_mode::unchanged)
      if (const int error = each.set_fec(spec_.fec); error != 0) return refusal("fec", error);
    if (spec_.pause != pause_mode::unchanged)
      if (const int error = each.set_pause(spec_.pause); error != 0) return refusal("pause", error);
  }
  if (spec_.fast_lacp.value_or(false) && !use_fast_lacp(device_, members_, queues))
    return refusal("lacp_rate", -ENOTSUP);
  return {};
}

/// A cable may come later, so its absence is no error.
void nic::wait_for_link() {
  for (int poll = 0; std::ranges::none_of(members_, &link_state::is_up, &ethdev::link); ++poll) {
    if (poll == link_polls_max)
      return facts_.add_notice(shown(spec_) + " has no link after five seconds; going on without");
    std::this_thread::sleep_for(link_poll);
  }
  if (spec_.speed_mbps == 0) return;
  // mlx5 and the drivers of VFs accept a speed and ignore it.
  for (const ethdev& each : members_)
    if (const std::uint32_t mbps = each.link().speed_mbps; mbps != 0 && mbps != spec_.speed_mbps)
      facts_.add_notice(
          each.name + " runs at " + std::to_string(mbps) +
          " Mbit/s: its driver has not applied speed=" + std::to_string(spec_.speed_mbps));
}

}  // namespace wirebird::port
