#include "control/server/network/transport.hh"

#include "control/server/network/shared_port.hh"
#include "control/server/placement/on_node.hh"
#include "control/server/process/listen_address.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include <fcntl.h>

namespace wirebird::agent {

namespace {

constexpr duration reading_interval = std::chrono::milliseconds(400);

/// The words are Go's; tools and operators search for them.
std::string listen_error(worker::listener_kind kind, const std::string& where,
                         const std::string& cause) {
  const std::string detail = "listen tcp " + where + ": bind: " + cause;
  using enum worker::listener_kind;
  switch (kind) {
    case monitoring: return "Can't start monitoring: can't listen to the monitor port: " + detail;
    case websocket: return "Unable to listen for websocket connections: " + detail;
    case mqtt: return "Unable to listen for MQTT connections: " + detail;
    case route: return "Error listening on router port: " + where + " - " + detail;
    case leaf: return "Error listening on leafnode port: " + where + " - " + detail;
    case gateway: return "Error listening on gateway port: " + where + " - " + detail;
    default: return "Error listening on port: " + where + ", \"" + detail + "\"";
  }
}

std::string where_of(const config::options& options) {
  return protocol::join_host_port(options.host, options.port);
}

/// Duplicates the descriptor for another worker's poller. returns: errno, or 0.
int duplicate(int descriptor, int& copy) {
  copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  return copy < 0 ? errno : 0;
}

port_reading read_counters(std::span<worker::worker* const> workers) {
  port_reading seen;
  for (const worker::worker* const one : workers) {
    one->port->queue.show_counters(seen);
    seen.partial_checksums += one->port->tcp.counts().checksum_partial.value();
    seen.without_route += one->port->link.counts().output_no_route.value();
    const std::uint64_t conflicts = one->port->link.counts().arp_conflicts.value();
    if (conflicts > 0) {
      const net::address_conflict last = one->port->link.last_conflict();
      seen.claimed = last.address;
      seen.claimant = last.claimant;
    }
    seen.conflicts += conflicts;
  }
  return seen;
}

}  // namespace

std::string transport::open(const config::options& options, const sockets::options& limits,
                            std::span<worker::worker* const> workers,
                            std::span<const unsigned> workers_by_nic, dhcp_sessions& dhcp) {
  const auto address = listen_address(options.host);
  if (!address) return "Error listening on port: " + where_of(options) + ", no such host";
  client_dscp_ = options.client_dscp;
  route_dscp_ = options.route_dscp;
  workers_.assign(workers.begin(), workers.end());
  if (workers.size() > 1) {
    loads_ = std::make_unique<worker_loads>(workers.size());
    for (worker::worker* const one : workers) one->reporter.report_to(*loads_, one->number);
  }
  if (std::string why_not = options.nics.empty()
                                ? open_sockets(limits)
                                : open_ports(options, limits, workers_by_nic, dhcp);
      !why_not.empty())
    return why_not;
  if (!nics_.empty()) {
    if (!is_on_port(*address) && !is_kernel_address(*address)) {
      std::string ours;
      for (const nic_group& nic : nics_)
        ours += (ours.empty() ? "" : " or ") + to_string(nic.link.address.address);
      return "cannot listen on " + options.host + ": the port's address is " + ours;
    }
    const bool names_port = *address != ip_address{} && is_on_port(*address);
    port_host_ = to_string(names_port ? *address : nics_.front().link.address.address);
    if (!is_on_port(*address))
      notices_.push_back("Clients do not use the NIC: " + options.host +
                         " is an address of the kernel");
  }
  take_dial_ports();
  return bind(worker::listener_kind::client, options.host, options.port).error_or("");
}

result<> transport::bind(worker::listener_kind kind, const std::string& host, std::uint16_t port) {
  const std::string where = protocol::join_host_port(host, port);
  const auto address = listen_address(host);
  if (!address) return std::unexpected(listen_error(kind, where, "no such host"));
  for (worker::worker* const one : workers_) one->sources.put_in_front(one->listeners, kind);
  const sockets::listen_result made = bind_address(kind, {*address, port});
  if (made.error != 0) return std::unexpected(listen_error(kind, where, cause_of(made.error)));
  const std::string own = *address == ip_address{} ? port_host_ : to_string(*address);
  bound_[static_cast<std::size_t>(kind)] = {nics_.empty() ? host : own, made.port};
  return {};
}

std::string transport::listens_on(worker::listener_kind kind) const {
  return protocol::join_host_port(bound(kind).host, bound(kind).port);
}

bool transport::is_on_port(const ip_address& address) const {
  return std::ranges::any_of(nics_, [&](const nic_group& nic) { return nic.has(address); });
}

std::uint8_t transport::dscp_of(worker::listener_kind kind) const noexcept {
  using enum worker::listener_kind;
  if (kind == route || kind == leaf || kind == gateway) return route_dscp_;
  return kind == monitoring || kind == engine ? std::uint8_t{0} : client_dscp_;
}

std::string transport::open_sockets(sockets::options limits) {
  limits.dialled_dscp = route_dscp_;
  buffers_ = limits.buffers;
  for (worker::worker* const one : workers_) {
    const on_node here(one->node);
    auto& own = one->sockets.emplace(limits, one->memory, one->timers, one->tasks);
    own.report_rests_to(one->rests);
    one->dials.over_sockets.emplace(own, one->timers);
    if (own.error() != 0)
      return std::string("cannot open the kernel transport: ") + std::strerror(own.error());
  }
  return "";
}

sockets::listen_result transport::bind_address(worker::listener_kind kind, const endpoint& at) {
  endpoint wanted = at;
  if (is_on_port(at.address)) {
    const sockets::listen_result bound = bind_port(kind, at);
    const auto is_shared = [&](const nic_group& nic) { return nic.shares(at.address); };
    if (bound.error != 0 || std::ranges::none_of(nics_, is_shared)) return bound;
    for (const nic_group& nic : nics_)
      if (is_shared(nic)) take_from_kernel(nic, bound.port, bound.port);
    wanted.port = bound.port;
  } else if (kind == worker::listener_kind::route) {
    for (worker::worker* const one : workers_) one->dials.prefers_kernel = true;
  }
  const sockets::open_result opened = sockets::bind_listener(wanted, buffers_);
  if (opened.error != 0) return {0, opened.error};
  sockets::set_dscp(opened.descriptor, dscp_of(kind));
  listeners_[static_cast<std::size_t>(kind)] = opened.descriptor;
  return {opened.port, share_listener(kind, opened.descriptor)};
}

int transport::adopt_unix_socket(int descriptor, std::unique_ptr<sockets::ring_budget> rings) {
  rings_ = std::move(rings);
  if (rings_ != nullptr)
    for (worker::worker* const one : workers_) one->sockets->offer_rings(*rings_);
  return share_listener(worker::listener_kind::unix_socket, descriptor);
}

/// Opens the listener on every worker. returns: errno, or 0.
int transport::share_listener(worker::listener_kind kind, int descriptor) {
  // The poller serves clients before pages, and clients cannot use up the places for pages.
  const auto precedence = kind == worker::listener_kind::monitoring ? sockets::precedence::second
                                                                    : sockets::precedence::first;
  auto& balancer = balancers_[static_cast<std::size_t>(kind)];
  if (workers_.size() > 1)
    balancer =
        std::make_unique<sockets::accept_balancer>(workers_.size(), loads_.get(), role_of(kind));
  int error = balancer != nullptr ? balancer->error() : 0;
  for (std::size_t i = 0; i < workers_.size() && error == 0; ++i) {
    int own = descriptor;
    if (i > 0) error = duplicate(descriptor, own);
    sockets::transport& kernel = *workers_[i]->sockets;
    stream::acceptor& user = workers_[i]->listeners.of(kind);
    if (error == 0) error = kernel.adopt_listener(own, user, precedence);
    if (error == 0 && balancer != nullptr) error = kernel.share(*balancer, i, user, precedence);
  }
  return error;
}

sockets::listen_result transport::bind_port(worker::listener_kind kind, const endpoint& at) {
  constexpr std::array<std::uint16_t, worker::listener_kinds> usual{4222, 8222, 6222, 8080,
                                                                    7422, 7222, 1883};
  const std::uint16_t number = at.port != 0 ? at.port : usual[static_cast<std::size_t>(kind)];
  for (worker::worker* const one : workers_) {
    if (at.address != ip_address{} && one->port->link.addresses().find(at.address) == nullptr)
      continue;
    if (!one->port->tcp.listen({at.address, number}, one->listeners.of(kind)))
      return {0, EADDRINUSE};
    one->listeners.port(kind) = number;
    one->port->tcp.dscps().set(number, dscp_of(kind));
    if (kind == worker::listener_kind::monitoring) one->port->tcp.serve_in_background(number);
  }
  for (const nic_group& nic : nics_)
    if (nic.port->flows && nic.has(at.address))
      nic.port->flows->add_listener(number, role_of(kind));
  return {number, 0};
}

result<> transport::listen(worker::listener_kind kind) {
  const int descriptor = listeners_[static_cast<std::size_t>(kind)];
  const int error = descriptor < 0 ? 0 : sockets::start_listening(descriptor);
  if (error == 0) return {};
  return std::unexpected(listen_error(kind, listens_on(kind), cause_of(error)));
}

std::vector<std::string> transport::news(instant now) {
  if (now < next_reading_) return {};
  next_reading_ = now + reading_interval;
  std::vector<std::string> lines;
  for (nic_group& nic : nics_) {
    count_losses(nic);
    for (std::string& line : nic.news.tell(read_counters(nic.workers), now))
      lines.push_back(std::move(line));
    if (std::string warning = limit_host_mtu(nic); !warning.empty())
      lines.push_back(std::move(warning));
  }
  return lines;
}

}  // namespace wirebird::agent
