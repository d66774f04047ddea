#pragma once

#include "control/config/options.hh"
#include "control/server/network/nic_group.hh"
#include "control/server/network/nic_news.hh"
#include "control/server/process/files.hh"
#include "dataplane/sockets/listening/accept_balancer.hh"
#include "dataplane/worker/worker.hh"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::agent {

class dhcp_sessions;
class log;

/// The ways in which connections reach a server: the kernel's sockets, and with --nic ports of our
/// own beside them. A listener uses the one that has its address. A wildcard means all ports, and
/// also the kernel if it shares an address with one. Every worker serves the kernel's sockets and
/// at most one port. Use it on the main thread before the workers run; it outlives them.
class transport {
 public:
  /// `sink` gets DPDK's critical messages, and outlives this object.
  explicit transport(const log& sink) : log_(sink) {}

  /// Opens the configured transport and gives it to the workers; clients are refused until
  /// listen(). `limits`: of each worker's kernel sockets; on a port of our own they apply to
  /// connections, too. `workers_by_nic`: as in placement. returns: one sentence on why it failed,
  /// or an empty text.
  [[nodiscard]] std::string open(const config::options& options, const sockets::options& limits,
                                 std::span<worker::worker* const> workers,
                                 std::span<const unsigned> workers_by_nic, dhcp_sessions&);
  /// Reserves an address for connections of this kind. Port 0: any free one, or on a port of our
  /// own the kind's usual one.
  result<> bind(worker::listener_kind, const std::string& host, std::uint16_t port);
  /// Accepts clients from a listening Unix socket, which it takes over. `rings`: null without
  /// shared memory. returns: errno, 0 on success.
  [[nodiscard]] int adopt_unix_socket(int descriptor, std::unique_ptr<sockets::ring_budget> rings);
  [[nodiscard]] const sockets::kernel_buffers& buffers() const noexcept { return buffers_; }
  /// Accepts connections of this kind from now on; on a port of our own, once the workers run.
  /// Without bind() it does nothing.
  result<> listen(worker::listener_kind);
  /// The port is 0 without a listener. The host is as configured, or ours on a port of our own.
  [[nodiscard]] const served_port& bound(worker::listener_kind kind) const noexcept {
    return bound_[static_cast<std::size_t>(kind)];
  }
  [[nodiscard]] std::uint16_t port() const noexcept {
    return bound(worker::listener_kind::client).port;
  }
  /// The same as `host:port`.
  [[nodiscard]] std::string listens_on(worker::listener_kind = worker::listener_kind::client) const;
  /// A description of each NIC for the log.
  [[nodiscard]] const std::vector<std::string>& paths() const noexcept { return paths_; }
  [[nodiscard]] std::span<const nic_group> nics() const noexcept { return nics_; }
  /// Null with one worker.
  [[nodiscard]] worker_loads* loads() noexcept { return loads_.get(); }
  /// Warnings for the operator about a transport that works.
  [[nodiscard]] const std::vector<std::string>& notices() const noexcept { return notices_; }
  /// New warnings since the last call. Call it regularly on the main thread while the workers run:
  /// it reads their counters.
  [[nodiscard]] std::vector<std::string> news(instant now);
  /// Reads the links, errors and statistics of every NIC when that is due. Call it as
  /// often as news(), and before fault(), so that the log has the errors that led to one.
  [[nodiscard]] std::vector<nic_report> check_nics(instant now);
  [[nodiscard]] bool may_have_news() const noexcept { return !nics_.empty(); }
  /// One is readable when fault() may have a result.
  [[nodiscard]] std::vector<int> descriptors() const;
  /// returns: one sentence if a NIC is gone or was reset, so that its clients cannot reach
  /// the server any more; else an empty text.
  [[nodiscard]] std::string fault();
  /// Frames that the port has received and lost since start, for the log; empty on the kernel's
  /// sockets.
  [[nodiscard]] std::string losses() const;

 private:
  struct opening_nic;
  [[nodiscard]] std::string open_ports(const config::options&, const sockets::options&,
                                       std::span<const unsigned> workers_by_nic, dhcp_sessions&);
  [[nodiscard]] std::string add_nic(opening_nic&, std::size_t nic_count);
  void start_stacks(const opening_nic&, const sockets::options&);
  void add_notice(const std::string&);
  [[nodiscard]] std::string open_sockets(sockets::options);
  [[nodiscard]] std::uint8_t dscp_of(worker::listener_kind) const noexcept;
  [[nodiscard]] sockets::listen_result bind_address(worker::listener_kind, const endpoint& at);
  [[nodiscard]] sockets::listen_result bind_port(worker::listener_kind, const endpoint& at);
  [[nodiscard]] bool is_on_port(const ip_address&) const;
  /// On a port that shares the kernel's address: takes TCP segments to it from the kernel.
  static void take_from_kernel(const nic_group&, std::uint16_t first, std::uint16_t last);
  /// Takes all ports for dialling from the kernel where flow rules divide a shared address, and
  /// warns of other programs that use them. Other devices take one connection at a time.
  void take_dial_ports();
  [[nodiscard]] int share_listener(worker::listener_kind, int descriptor);
  /// Reads the device's own counters of lost frames.
  static void count_losses(const nic_group&);
  /// As port::limit_host_mtu().
  [[nodiscard]] static std::string limit_host_mtu(const nic_group&);

  const log& log_;
  std::vector<worker::worker*> workers_;
  std::unique_ptr<worker_loads> loads_;
  sockets::kernel_buffers buffers_;
  std::uint8_t client_dscp_ = 0;
  std::uint8_t route_dscp_ = 0;
  /// On kernel sockets, by kind: the listening socket, which the first worker owns, and the
  /// balancer that distributes its connections between several workers.
  std::array<int, worker::listener_kinds> listeners_ = [] {
    std::array<int, worker::listener_kinds> none{};
    none.fill(-1);
    return none;
  }();
  std::array<std::unique_ptr<sockets::accept_balancer>, worker::listener_kinds> balancers_;
  std::vector<nic_group> nics_;
  instant next_reading_ = instant::min();  ///< of the workers' counters
  std::vector<std::string> paths_;
  std::vector<std::string> notices_;
  std::array<served_port, worker::listener_kinds> bound_;
  std::string port_host_;  ///< what a wildcard means on a port of our own
  std::unique_ptr<sockets::ring_budget> rings_;
};

}  // namespace wirebird::agent
