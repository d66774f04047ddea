#pragma once

#include "control/server/network/port_news.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/worker/worker.hh"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace wirebird::agent {

struct shared_port;

/// One NIC and the workers that serve it. Main thread.
struct nic_group {
  std::span<worker::worker* const> workers;  ///< their numbers are consecutive
  net::link_options link;
  port_news news;
  std::shared_ptr<shared_port> port;

  [[nodiscard]] unsigned first_worker() const noexcept { return workers.front()->number; }
  /// Whether a listener on this address uses the NIC.
  [[nodiscard]] bool has(const ip_address&) const;
  /// Whether such a listener also needs a socket, because the kernel shares the address.
  [[nodiscard]] bool shares(const ip_address&) const noexcept;
  [[nodiscard]] bool has_worker(std::size_t number) const noexcept {
    return number >= first_worker() && number < first_worker() + workers.size();
  }
  /// Whether its workers dial `peer` over kernel sockets.
  [[nodiscard]] bool dials_over_kernel(const ip_address& peer) const;
  /// Whether its workers have any path to `peer`.
  [[nodiscard]] bool can_dial(const ip_address& peer) const;
};

/// Why a NIC with these addresses and routes can lack a route for a packet, and the cure.
[[nodiscard]] std::string cause_of_missing_route(const net::link_options&);

/// The numbers of the workers that should dial `peer`: those whose NIC is in its network, else has
/// a route to it, else has a gateway. Among equal NICs, those that listen for this kind of link
/// come first, because the peer may tell others the source address. Empty without NICs.
[[nodiscard]] std::vector<std::size_t> workers_that_reach(std::span<const nic_group>,
                                                          const ip_address& peer,
                                                          worker::listener_kind);

}  // namespace wirebird::agent
