#include "control/os/dial_ports.hh"
#include "control/server/log/log.hh"
#include "control/server/network/counter_sums.hh"
#include "control/server/network/dhcp_session.hh"
#include "control/server/network/identity.hh"
#include "control/server/network/nic_specs.hh"
#include "control/server/network/port_addresses.hh"
#include "control/server/network/shared_port.hh"
#include "control/server/network/transport.hh"
#include "control/server/placement/on_node.hh"
#include "control/server/placement/placement.hh"
#include "dataplane/port/device/hardware.hh"
#include "dataplane/port/frame_budget.hh"
#include "dataplane/port/port.hh"
#include "dataplane/steering/steered_queue.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <cstring>
#include <functional>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr duration nic_reading_interval = std::chrono::milliseconds(400);
constexpr duration nic_statistics_interval = std::chrono::milliseconds(1900);

static_assert(worker::frames_per_queue == port::frame_budget::usual_worker_frames);

steering::toeplitz::key new_flow_key() {
  steering::toeplitz::key key{};
  while (!steering::toeplitz::spreads_ports(key))
    for (std::size_t i = 0; i < key.size(); i += sizeof(siphash_key)) {
      const siphash_key random = new_secret();
      std::memcpy(key.data() + i, random.data(), std::min(sizeof random, key.size() - i));
    }
  return key;
}

/// Sums over all workers, by name.
struct port_figures final : counter_visitor {
  void on_counter(const char*, const char* name, const counter& count) override {
    sums.add(name, count.value());
  }
  counter_sums sums;
};

port::port_options options_of_port(const config::options& options, const port::nic_spec& spec,
                                   const port_addresses& ours,
                                   std::span<worker::worker* const> workers) {
  port::port_options wanted;
  wanted.nic = spec;
  wanted.ours = ours.traffic;
  wanted.no_huge = options.no_huge;
  wanted.trust_receive_checksums = options.trust_receive_checksums;
  wanted.frames_per_queue = worker::frames_per_queue;
  wanted.workers = static_cast<unsigned>(workers.size());
  wanted.first_worker = workers.front()->number;
  for (worker::worker* const one : workers) {
    wanted.nodes.push_back(one->node);
    wanted.memories.push_back(&one->memory);
  }
  wanted.key = new_flow_key();
  wanted.debug_log = options.log.debug;
  if (options.log.is_json) wanted.debug_format = json_line_of_dpdk;
  return wanted;
}

void dial_over_port(worker::worker& one, unsigned number, const steering::flow_director& director) {
  const net::address_plan& plan = one.port->link.addresses();
  const auto receives = [&director, number](const endpoint& remote, const endpoint& to) {
    return director.worker_of(remote, to) == number;
  };
  const auto source = [&plan](const ip_address& remote) { return plan.source_for(remote); };
  one.dials.over_port.emplace(one.port->tcp, one.timers, one.choices, source, receives);
  one.dials.port_addresses = &plan;
}

tcp::dialer::flow_claims claims_in(port::port_set ours, const ip_address& shared) {
  static_assert(tcp::limits::ephemeral_ports <= port::port_set::slots);
  return {shared,
          [ours](const tcp::four_tuple& of) { return ours.claim(of.local.port, of.remote); },
          [ours](const tcp::four_tuple& of) { ours.release(of.local.port, of.remote); }};
}

/// On the thread of that worker.
bool is_allowed(worker::worker* one, const ip_address& peer, std::uint16_t port) {
  for (std::size_t i = 0; i < worker::listener_kinds; ++i)
    if (const auto kind = static_cast<worker::listener_kind>(i);
        port != 0 && one->listeners.port(kind) == port)
      return one->listeners.of(kind).allows(peer);
  return true;
}

}  // namespace

/// What the steps of open_ports() know about one device.
struct transport::opening_nic {
  const config::nic_options& options;
  port::nic_spec& spec;
  std::span<worker::worker* const> workers;
  dhcp_session& dhcp;
  port_addresses ours{};
  port::rss_key key{};
  std::unique_ptr<port::port> device{};
};

std::string transport::open_ports(const config::options& options, const sockets::options& limits,
                                  std::span<const unsigned> workers_by_nic, dhcp_sessions& dhcp) {
  auto specs = parse_nic_specs(options.nics);
  if (!specs) return specs.error();
  const std::size_t count = specs->size();
  const auto about = [count](const opening_nic& nic, const std::string& error) {
    return count > 1 ? shown(nic.spec) + ": " + error : error;
  };
  std::vector<opening_nic> all;
  std::vector<port::port_options> wanted;
  std::span<worker::worker* const> left = workers_;
  for (std::size_t i = 0; i < count; ++i) {
    opening_nic nic{options.nics[i], (*specs)[i], count > 1 ? left.first(workers_by_nic[i]) : left,
                    dhcp.of(i)};
    left = left.subspan(nic.workers.size());
    add_notice(port::adopt_kernel_interface(nic.spec));
    nic.ours = addresses_for(nic.options, nic.spec);
    if (!nic.ours.fault.empty()) return about(nic, nic.ours.fault);
    nic.key = wanted.emplace_back(options_of_port(options, nic.spec, nic.ours, nic.workers)).key;
    wanted.back().on_critical = [this](std::string_view line) {
      log_.error_at_once("DPDK: " + std::string(line.substr(0, line.find_last_not_of('\n') + 1)));
    };
    all.push_back(std::move(nic));
  }
  auto opened = port::port::open_all(wanted);
  if (!opened) return opened.error();
  if (std::string why_not = open_sockets(limits); !why_not.empty()) return why_not;
  for (std::size_t i = 0; i < count; ++i) {
    all[i].device = std::move((*opened)[i]);
    if (const std::string error = add_nic(all[i], count); !error.empty())
      return about(all[i], error);
    start_stacks(all[i], limits);
  }
  return "";
}

void transport::add_notice(const std::string& notice) {
  if (!notice.empty() && std::ranges::count(notices_, notice) == 0) notices_.push_back(notice);
}

/// Completes the addresses of an open device, and appends its group to nics_.
std::string transport::add_nic(opening_nic& opening, std::size_t nic_count) {
  port::port& nic = *opening.device;
  port_addresses& ours = opening.ours;
  const std::span<worker::worker* const> workers = opening.workers;
  if (opening.options.dhcp) {
    ours = leased_addresses(opening.options, opening.spec, nic, opening.dhcp);
    if (!ours.fault.empty()) return ours.fault;
  } else if (opening.spec.is_hardware()) {
    ours.link.mtu = nic.queue(0).capabilities().mtu;
    if (const char* const why_not = net::fault_of(ours.link)) return why_not;
  }
  for (const std::string& warning : ours.warnings) add_notice(warning);
  add_notice(nic.memory_notice());
  add_notice(nic.device_notice());
  const on_node here(workers.front()->node);
  const auto made = std::make_shared<shared_port>(std::move(opening.device), opening.key, ours.all,
                                                  workers, nic_count);
  if (workers.size() > 1 && opening.spec.diverts) made->place_by(*loads_, opening.spec.kind);
  nics_.push_back({.workers = workers,
                   .link = ours.link,
                   .news = port_news(nic.device_name(), cause_of_missing_route(ours.link)),
                   .port = made});
  std::string& path = paths_.emplace_back(nic.device_name() + ": " + nic.path());
  if (workers.size() > 1)
    path += ", " + std::to_string(nic.queues()) + " queues for " + std::to_string(workers.size()) +
            " workers, spread " + (made->follows_nic ? "by the card" : "by ourselves");
  if (nic_count > 1)
    path += "; " + to_string(ours.all.front()) + " is served by " +
            range_of_workers(workers.front()->number, workers.size());
  return "";
}

/// Gives a TCP/IP stack to each worker of the last group in nics_.
void transport::start_stacks(const opening_nic& opening, const sockets::options& limits) {
  const port_addresses& ours = opening.ours;
  const std::span<worker::worker* const> workers = opening.workers;
  shared_port* const made = nics_.back().port.get();
  tcp::options settings;
  settings.ecn = opening.spec.ecn;
  settings.steady_timeouts = 10;  // longer than the usual write deadline: see tcp/README.md
  // As on Linux, so that the timers of NATS and MQTT decide which outage a client survives.
  settings.user_timeout = std::chrono::minutes(15);
  // Large segments bring a usual window in one burst. The peer sends the next while that is read.
  settings.receive_buffer_bytes *= 2;
  // Workers without a queue receive through the rings of the others.
  settings.receive_ring_frames = std::max(
      1U, made->nic->queue(0).capabilities().receive_ring * made->nic->queues() / made->workers);
  settings.has_software_peer =
      opening.spec.kind == port::nic_kind::virtio_user || opening.spec.kind == port::nic_kind::vdev;
  // A frame for a TAP device takes about 10 us, because the worker runs the kernel's stack for it.
  if (opening.spec.kind == port::nic_kind::tap) settings.send_cost = std::chrono::microseconds(10);
  // More than max_connections, so that clients cannot use up the connections for monitoring.
  settings.connections_max = static_cast<std::uint32_t>(limits.connections_max + limits.reserved);
  for (unsigned number = 0; number < workers.size(); ++number) {
    worker::worker& one = *workers[number];
    const on_node here(one.node);
    add_notice(made->nic->map_arena(number));
    auto& queue = one.capture_of.emplace(made->queue_of(number));
    auto& path = one.port.emplace(ours.link, settings, queue, one.memory, one.port_timers,
                                  one.choices, one.secret, one.tasks);
    if (opening.spec.limits_sending && queue.capabilities().sends_bursts) path.limit_to(made->wire);
    path.tcp.dscps().set_dialled(route_dscp_);
    path.link.share_probes_among(made->workers);
    dial_over_port(one, number, made->director);
    if (const auto ports = made->nic->shared_ports(); ports && ours.link.is_shared)
      one.dials.over_port->claim_through(claims_in(*ports, ours.link.address.address));
    if (made->flows) path.tcp.report_flows_to(*made->flows);
    if (made->flows) made->views[number]->place_only_if(std::bind_front(is_allowed, &one));
    if (workers.size() > 1 && number == steering::flow_director::reassembler)
      path.link.pass_reassembled_to(*made->views[number]);
    path.device = made->nic->device_name();
    path.first_worker = workers.front()->number;
    queue.annotate_from(path.tcp, path.link.addresses());
    queue.wake_by(one.sockets->descriptor());
  }
  worker::worker& first = *workers.front();
  first.port->link.announce(worker::read_clock());
  first.port->link.watch_gateways(
      first.port_timers, first.gateway_events.emplace(first.port->device, first.rests.events),
      worker::read_clock());
  if (opening.options.dhcp)
    first.port->link.keep_lease(opening.dhcp.client(), opening.dhcp.status(), first.port->queue,
                                first.port_timers);
}

void transport::take_from_kernel(const nic_group& group, std::uint16_t first, std::uint16_t last) {
  group.port->nic->take_ports(first, last);
}

// A NIC may refuse a flow rule, which ends the server. That must not happen at a reload, so even a
// server that has nothing to dial takes the ports at its start.
void transport::take_dial_ports() {
  static_assert(dial_ports::first == tcp::limits::ephemeral_port_first &&
                dial_ports::last - dial_ports::first + 1 == tcp::limits::ephemeral_ports);
  for (const nic_group& nic : nics_) {
    if (!nic.link.is_shared || nic.port->nic->shared_ports()) continue;
    take_from_kernel(nic, dial_ports::first, dial_ports::last);
    const ip_address& shared = nic.link.address.address;
    for (const auto& found : {dial_ports::ephemeral_conflict("/proc"),
                              dial_ports::listener_conflict("/proc", shared.v4())})
      if (found)
        notices_.push_back("On the shared address " + to_string(shared) + ", " + found->problem +
                           ": " + found->cure);
  }
}

void transport::count_losses(const nic_group& group) {
  group.port->nic->count_losses();
}

std::string transport::limit_host_mtu(const nic_group& group) {
  return group.port->nic->limit_host_mtu();
}

std::vector<int> transport::descriptors() const {
  std::vector<int> all;
  all.reserve(nics_.size());
  for (const nic_group& group : nics_) all.push_back(group.port->nic->device_descriptor());
  return all;
}

std::string transport::fault() {
  for (const nic_group& group : nics_)
    if (std::string error = group.port->nic->fault(); !error.empty()) return error;
  return "";
}

// The metrics of all NICs are published together, so all are read if one is due.
std::vector<nic_report> transport::check_nics(instant now) {
  const auto is_due = [now](const nic_group& group) {
    return now >= group.port->next_reading ||
           group.port->nic->event_count() != group.port->events_seen;
  };
  std::vector<nic_report> reports;
  if (std::ranges::none_of(nics_, is_due)) return reports;
  for (const nic_group& group : nics_) {
    shared_port& opened = *group.port;
    opened.events_seen = opened.nic->event_count();
    opened.next_reading = now + nic_reading_interval;
    opened.update_rss_table(now);
    if (now >= opened.next_statistics) {
      opened.next_statistics = now + nic_statistics_interval;
      opened.news.set_statistics(opened.nic->statistics());
    }
    const port::nic_health health = opened.nic->health(now);
    opened.wire.speed_mbps.store(health.wire_mbps, std::memory_order_relaxed);
    reports.push_back(opened.news.tell(health, now));
  }
  return reports;
}

std::string transport::losses() const {
  if (nics_.empty()) return "";
  port_figures all;
  for (const nic_group& group : nics_) {
    count_losses(group);
    for (unsigned index = 0; index < group.workers.size(); ++index)
      group.port->queue_of(index).show_counters(all);
  }
  return all.sums.text("Port", true);
}

}  // namespace wirebird::agent
