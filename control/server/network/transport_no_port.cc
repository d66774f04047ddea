#include "control/server/network/transport.hh"

namespace wirebird::agent {

std::string transport::open_port(const config::options&, const sockets::options&, const endpoint&,
                                 std::span<worker::worker* const>, dhcp_session&) {
  return "--nic: this build has no DPDK; leave --nic out to use kernel sockets";
}

std::string transport::losses() const {
  return "";
}

void transport::take_from_kernel(std::uint16_t, std::uint16_t) {}

void transport::count_losses() {}

std::string transport::limit_host_mtu() {
  return "";
}

nic_report transport::check_nic(instant) {
  return {};
}

int transport::descriptor() const noexcept {
  return -1;
}

std::string transport::fault() {
  return "";
}

}  // namespace wirebird::agent
