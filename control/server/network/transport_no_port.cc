#include "control/server/network/transport.hh"

namespace wirebird::agent {

std::string transport::open_ports(const config::options&, const sockets::options&,
                                  std::span<const unsigned>, dhcp_sessions&) {
  return "--nic: this build has no DPDK; leave --nic out to use kernel sockets";
}

std::string transport::losses() const {
  return "";
}

void transport::take_from_kernel(const nic_group&, std::uint16_t, std::uint16_t) {}

void transport::take_dial_ports() {}

void transport::count_losses(const nic_group&) {}

std::string transport::limit_host_mtu(const nic_group&) {
  return "";
}

std::vector<nic_report> transport::check_nics(instant) {
  return {};
}

std::vector<int> transport::descriptors() const {
  return {};
}

std::string transport::fault() {
  return "";
}

}  // namespace wirebird::agent
