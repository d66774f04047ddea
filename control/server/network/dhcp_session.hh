#pragma once

#include "control/config/options.hh"
#include "control/server/log/log.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/net/dhcp/lease_keeper.hh"

#include <map>
#include <optional>
#include <span>
#include <string>

namespace wirebird::agent {

/// The main thread's side of `--ip dhcp`: it obtains the lease before the workers start, and then
/// reports what the first worker learns while it renews the lease. It outlives the workers.
class dhcp_session {
 public:
  explicit dhcp_session(log& to) noexcept : log_(to) {}

  /// Polls all queues of the port until a server grants a lease or a signal asks us to stop.
  /// returns: why there is no lease, or an empty text.
  [[nodiscard]] std::string acquire(std::span<packet_queue* const>, const std::string& device);
  /// requires: acquire() has succeeded.
  [[nodiscard]] const net::dhcp_client& client() const noexcept { return *client_; }
  [[nodiscard]] net::lease_status& status() noexcept { return status_; }

  /// Enters the leased address, if there is one, for the modules that advertise it.
  void apply_to(config::nic_options&) const;
  /// Logs changes; call it regularly. returns: why the address is lost, or an empty text.
  [[nodiscard]] std::string check();

 private:
  void receive(packet_queue&, instant now);
  void log_lease(std::uint32_t device_mtu);
  [[nodiscard]] std::string lease_name() const;

  log& log_;
  std::string device_;
  std::optional<net::dhcp_client> client_;
  net::lease_status status_;
  bool is_overdue_ = false;
  bool has_changed_lease_ = false;
};

/// The sessions of all NICs that use DHCP.
class dhcp_sessions {
 public:
  explicit dhcp_sessions(log& to) noexcept : log_(to) {}

  /// `nic`: an index of options::nics.
  [[nodiscard]] dhcp_session& of(std::size_t nic) {
    return all_.try_emplace(nic, log_).first->second;
  }
  void apply_to(config::options&) const;
  [[nodiscard]] std::string check();

 private:
  log& log_;
  std::map<std::size_t, dhcp_session> all_;
};

}  // namespace wirebird::agent
