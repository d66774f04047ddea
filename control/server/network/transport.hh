#pragma once

#include "control/config/options.hh"
#include "control/server/network/nic_news.hh"
#include "control/server/network/port_news.hh"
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

class dhcp_session;

/// The ways in which connections reach a server: the kernel's sockets, and with --nic a port of our
/// own beside them. A listener uses the one that has its address. A wildcard means the port, and
/// also the kernel if they share an address. Each listener is on every worker. Use it on the main
/// thread before the workers run; it outlives them.
class transport {
 public:
  /// Opens the configured transport and gives it to the workers; clients are refused until
  /// listen(). `limits`: of each worker's kernel sockets; on a port of our own they apply to
  /// connections, too. returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] std::string open(const config::options& options, const sockets::options& limits,
                                 std::span<worker::worker* const> workers, dhcp_session&);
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
  /// Description of the port for the log; empty on the kernel's sockets.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  /// Warnings for the operator about a transport that works.
  [[nodiscard]] const std::vector<std::string>& notices() const noexcept { return notices_; }
  /// New warnings since the last call. Call it regularly on the main thread while the workers run:
  /// it reads their counters.
  [[nodiscard]] std::vector<std::string> news(std::span<worker::worker* const>, instant now);
  /// Reads the links, errors and statistics of the port's device when that is due. Call it as
  /// often as news(), and before fault(), so that the log has the errors that led to one.
  [[nodiscard]] nic_report check_nic(instant now);
  [[nodiscard]] bool may_have_news() const noexcept { return news_.has_value(); }
  /// Readable when fault() may have a result; -1: none.
  [[nodiscard]] int descriptor() const noexcept;
  /// returns: one sentence if the port's device is gone or was reset, so that no client can reach
  /// the server any more; else an empty text.
  [[nodiscard]] std::string fault();
  /// Frames that the port has received and lost since start, for the log; empty on the kernel's
  /// sockets.
  [[nodiscard]] std::string losses() const;

 private:
  [[nodiscard]] std::string open_port(const config::options&, const sockets::options&,
                                      const endpoint& local, std::span<worker::worker* const>,
                                      dhcp_session&);
  [[nodiscard]] std::string open_sockets(sockets::options);
  [[nodiscard]] std::uint8_t dscp_of(worker::listener_kind) const noexcept;
  [[nodiscard]] sockets::listen_result bind_address(worker::listener_kind, const endpoint& at);
  [[nodiscard]] sockets::listen_result bind_port(worker::listener_kind, const endpoint& at);
  [[nodiscard]] bool is_on_port(const ip_address&) const noexcept;
  /// On a port that shares the kernel's address: takes TCP segments to it from the kernel.
  void take_from_kernel(std::uint16_t first, std::uint16_t last);
  [[nodiscard]] int share_listener(worker::listener_kind, int descriptor);
  /// Reads the device's own counters of lost frames.
  void count_losses();
  /// As port::limit_host_mtu().
  [[nodiscard]] std::string limit_host_mtu();

  std::vector<worker::worker*> workers_;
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
  std::shared_ptr<void> port_of_our_own_;  ///< in builds that have one
  std::optional<port_news> news_;          ///< warnings about that port
  instant next_reading_ = instant::min();  ///< when its counters are read again
  bool shares_address_ = false;            ///< that port's address is also the kernel's
  std::string path_;
  std::vector<std::string> notices_;
  std::array<served_port, worker::listener_kinds> bound_;
  std::string port_host_;  ///< what a wildcard means on a port of our own
  std::unique_ptr<sockets::ring_budget> rings_;
};

}  // namespace wirebird::agent
