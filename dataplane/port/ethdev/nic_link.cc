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

/// `error`: a negative errno of ethdev::set_fec().
std::string fec_remedy(fec_mode mode, int error) {
  if (error == -ENOTSUP) return "; its driver cannot set FEC in this version of DPDK";
  // ice_fec_set and i40e_fec_set accept only the other three modes.
  if (error != -EINVAL || mode != fec_mode::off) return {};
  return "; its driver cannot turn FEC off: use fec=auto, and turn FEC off at the switch";
}

}  // namespace

/// A bond passes the speed on to its members.
result<> nic::choose_speed() {
  if (spec_.speed_mbps == 0) return {};
  granted_.link_speeds = speed_flag(spec_.speed_mbps);
  for (const ethdev& each : members_)
    if ((each.info.speed_capa & granted_.link_speeds) == 0)
      return std::unexpected(shown(spec_) + " refuses speed=" + std::to_string(spec_.speed_mbps) +
                             ": " + each.name + " offers " + offered_speeds(each));
  if (!spec_.autonegotiates) granted_.link_speeds |= RTE_ETH_LINK_SPEED_FIXED;
  return {};
}

result<> nic::apply_link_options(std::uint16_t queues, eal_log& log) {
  const auto refusal = [&](const char* option, int error, const std::string& remedy = {}) {
    const std::string logged = log.take_errors_as_text();
    return std::unexpected(shown(spec_) + " refuses the option " + option + ": " +
                           (logged.empty() ? rte_strerror(-error) : logged) + remedy);
  };
  log.clear();
  for (const ethdev& each : members_) {
    if (spec_.fec != fec_mode::unchanged)
      if (const int error = each.set_fec(spec_.fec); error != 0)
        return refusal("fec", error, fec_remedy(spec_.fec, error));
    const int error = spec_.pause == pause_mode::unchanged ? 0 : each.set_pause(spec_.pause);
    if (error == 0) continue;
    if (error != -ENOTSUP) return refusal("pause", error);
    // ice, virtual functions and the NICs of clouds. Nothing depends on the absence of pauses.
    if (spec_.pause != pause_mode::off)
      return refusal("pause", error, "; its driver cannot set pause frames");
    facts_.add_notice(each.name +
                      " ignores pause=off, because its driver cannot set pause frames: turn them "
                      "off at the switch");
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
}

void nic::check_speed() {
  if (spec_.speed_mbps == 0) return;
  const std::string unapplied =
      ": its driver has not applied speed=" + std::to_string(spec_.speed_mbps);
  for (const ethdev& each : members_) {
    const link_state link = each.link();
    if (link.speed_mbps != 0 && link.speed_mbps != spec_.speed_mbps)
      facts_.add_notice(each.name + " runs at " + std::to_string(link.speed_mbps) + " Mbit/s" +
                        unapplied);
    else if (!link.is_up && each.quirks.ignores_speed)
      facts_.add_notice(each.name + " is down" + unapplied +
                        (spec_.autonegotiates ? "" : " and no_autoneg") +
                        ", so the switch must accept the NIC's own settings");
  }
}

}  // namespace wirebird::port
