#include "control/server/network/dhcp_session.hh"

#include "control/server/network/identity.hh"
#include "dataplane/worker/clock.hh"

#include <array>
#include <chrono>
#include <csignal>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr duration lease_poll_interval = std::chrono::milliseconds(5);
constexpr duration lease_warning_first = std::chrono::seconds(10);
constexpr duration lease_warning_interval = std::chrono::minutes(1);

/// These signals are blocked, and nothing reads them before the server has started.
bool is_asked_to_stop() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1 ||
         sigismember(&pending, SIGUSR2) == 1;
}

std::string dotted(net::ipv4_address address) {
  return to_string(ip_address::from_v4(address));
}

}  // namespace

std::string dhcp_session::acquire(std::span<packet_queue* const> queues,
                                  const std::string& device) {
  packet_queue& first = *queues.front();
  device_ = device;
  log_.info("Requesting an address by DHCP on " + device + ", MAC " + to_string(first.mac()));
  instant now = worker::read_clock();
  instant warn_at = now + lease_warning_first;
  client_.emplace(first.mac(), new_secret(), now);
  while (client_->state() != net::dhcp_state::bound) {
    if (is_asked_to_stop()) return "stopped by a signal while waiting for a DHCP lease";
    if (const auto request = client_->poll(now))
      if (frame packet = first.frames().take()) {
        packet = net::broadcast_of(*request, std::move(packet));
        static_cast<void>(first.send(std::span(&packet, 1)));
      }
    if (now >= warn_at) {
      log_.warning("No DHCP lease on " + device +
                   " yet: check the link and the DHCP server, or use --ip ADDRESS/LENGTH");
      warn_at = now + lease_warning_interval;
    }
    first.wait(lease_poll_interval);
    now = worker::read_clock();
    for (packet_queue* const queue : queues) receive(*queue, now);
  }
  log_lease(first.capabilities().mtu);
  return "";
}

void dhcp_session::receive(packet_queue& queue, instant now) {
  std::array<frame, burst_frames> burst;
  for (const frame& received : std::span(burst).first(queue.receive(burst))) {
    const auto ethernet = net::ethernet_view::of(received.bytes());
    if (!ethernet || ethernet->type() != net::ethernet_type::ipv4) continue;
    const auto packet = net::ipv4_view::of(received.bytes().subspan(net::ethernet_header_bytes));
    if (!packet || !net::is_for_dhcp_client(*packet)) continue;
    if (const auto reply = net::parse_dhcp_reply(*packet, received.marks()))
      static_cast<void>(client_->on_reply(*reply, now));
  }
}

void dhcp_session::log_lease(std::uint32_t device_mtu) {
  const net::dhcp_lease& lease = client_->lease();
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lease.length).count();
  std::string line = "DHCP lease of " + dotted(lease.terms.address) + "/" +
                     std::to_string(lease.terms.prefix_length) + " from " + dotted(lease.server) +
                     " for " + std::to_string(seconds) + " s";
  if (lease.terms.gateway != 0) line += ", gateway " + dotted(lease.terms.gateway);
  if (lease.terms.mtu != 0) line += ", MTU " + std::to_string(lease.terms.mtu);
  for (const net::ipv4_address server : lease.name_servers)
    if (server != 0) line += ", DNS " + dotted(server);
  if (const std::size_t count = lease.terms.routes.count; count > 0)
    line += ", " + std::to_string(count) + (count == 1 ? " route" : " routes");
  log_.info(line);
  if (lease.terms.routes.is_incomplete)
    log_.warning(lease_name() + " has routes that are malformed, unusable or more than " +
                 std::to_string(lease.terms.routes.entries.size()) +
                 "; the server cannot follow these routes unless you add route= to --nic");
  if (lease.terms.mtu > device_mtu)
    log_.warning("The DHCP server offers an MTU of " + std::to_string(lease.terms.mtu) + ", but " +
                 device_ + " was opened with " + std::to_string(device_mtu) +
                 ": add mtu= to --nic to use larger frames");
}

void dhcp_session::apply_to(config::nic_options& options) const {
  if (!client_ || !options.dhcp) return;
  const net::lease_terms& lease = client_->lease().terms;
  options.interface = {ip_address::from_v4(lease.address), lease.prefix_length};
}

std::string dhcp_session::lease_name() const {
  return device_ + ": the DHCP lease of " + dotted(client_->lease().terms.address);
}

std::string dhcp_session::check() {
  if (!client_) return "";
  const net::dhcp_state state = status_.state.load(std::memory_order_relaxed);
  if (state == net::dhcp_state::refused || state == net::dhcp_state::expired)
    return lease_name() +
           (state == net::dhcp_state::refused ? " was withdrawn (NAK)" : " has expired") +
           "; a restart obtains a new address";
  if (state == net::dhcp_state::rebinding && !std::exchange(is_overdue_, true))
    log_.warning(lease_name() + " ends soon, and its server does not answer; asking all servers");
  if (state == net::dhcp_state::bound && std::exchange(is_overdue_, false))
    log_.info(lease_name() + " was extended");
  const bool has_changed_lease = status_.has_changed_lease.load(std::memory_order_relaxed);
  if (has_changed_lease && !has_changed_lease_)
    log_.warning(lease_name() +
                 " now has another prefix, gateway or MTU, or other routes; a restart applies it");
  has_changed_lease_ = has_changed_lease;
  return "";
}

void dhcp_sessions::apply_to(config::options& options) const {
  for (const auto& [nic, session] : all_)
    if (nic < options.nics.size()) session.apply_to(options.nics[nic]);
}

std::string dhcp_sessions::check() {
  for (auto& [nic, session] : all_)
    if (std::string error = session.check(); !error.empty()) return error;
  return "";
}

}  // namespace wirebird::agent
