#include "control/server/log/log_record.hh"
#include "control/server/network/counter_sums.hh"
#include "control/server/network/dhcp_session.hh"
#include "control/server/network/identity.hh"
#include "control/server/network/port_addresses.hh"
#include "control/server/network/transport.hh"
#include "control/server/placement/on_node.hh"
#include "control/server/process/listen_address.hh"
#include "dataplane/port/device/hardware.hh"
#include "dataplane/port/frame_budget.hh"
#include "dataplane/port/port.hh"
#include "dataplane/steering/steered_queue.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr duration nic_reading_interval = std::chrono::milliseconds(400);
constexpr duration nic_statistics_interval = std::chrono::milliseconds(1900);

static_assert(worker::frames_per_queue == port::frame_budget::usual_worker_frames);

steering::toeplitz::key new_flow_key() {
  steering::toeplitz::key key{};
  for (std::size_t i = 0; i < key.size(); i += sizeof(siphash_key)) {
    const siphash_key random = new_secret();
    std::memcpy(key.data() + i, random.data(), std::min(sizeof random, key.size() - i));
  }
  return key;
}

/// A port and what its workers share. A single worker uses the port's queue directly.
struct shared_port {
  shared_port(std::unique_ptr<port::port> opened, const steering::toeplitz::key& key,
              const std::vector<ip_address>& ours, std::span<worker::worker* const> all)
      : nic(std::move(opened)),
        workers(static_cast<unsigned>(all.size())),
        director(nic->rss().key, ours, nic->rss().table),
        follows_nic(director.serves(workers, tcp::limits::ephemeral_port_first,
                                    tcp::limits::ephemeral_ports)),
        frames(workers, nic->queues()) {
    if (!follows_nic) director = steering::flow_director(key, ours, workers);
    for (unsigned number = 0; workers > 1 && number < workers; ++number)
      views.push_back(std::make_unique<steering::steered_queue>(
          number, nic->queue(number), all[number]->memory, frames, *all[number]->mesh, director));
  }

  [[nodiscard]] packet_queue& queue_of(unsigned worker) const {
    return views.empty() ? nic->queue(worker) : *views[worker];
  }

  std::unique_ptr<port::port> nic;
  unsigned workers;
  steering::flow_director director;
  bool follows_nic;  ///< the NIC's key and table decide which worker gets a connection
  steering::frame_mesh frames;
  std::vector<std::unique_ptr<steering::steered_queue>> views;
  nic_news news{nic->device_name()};
  std::uint64_t events_seen = 0;
  instant next_reading = instant::min();
  instant next_statistics = instant::min();
};

/// null on the kernel's sockets.
port::port* port_of(const std::shared_ptr<void>& shared) noexcept {
  return shared == nullptr ? nullptr : static_cast<const shared_port*>(shared.get())->nic.get();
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
  for (worker::worker* const one : workers) {
    wanted.nodes.push_back(one->node);
    wanted.memories.push_back(&one->memory);
  }
  wanted.key = new_flow_key();
  wanted.debug_log = options.log.debug;
  if (options.log.is_json) wanted.debug_format = json_line_of_dpdk;
  return wanted;
}

void dial_over_port(worker::worker& one, const steering::flow_director& director) {
  const net::address_plan& plan = one.port->link.addresses();
  const auto receives = [&director, number = one.number](const endpoint& remote,
                                                         const endpoint& to) {
    return director.worker_of(remote, to) == number;
  };
  const auto source = [&plan](const ip_address& remote) { return plan.source_for(remote); };
  one.dials.over_port.emplace(one.port->tcp, one.timers, one.choices, source, receives);
  one.dials.port_addresses = &plan;
}

}  // namespace

std::string transport::open_port(const config::options& options, const sockets::options& limits,
                                 const endpoint& local, std::span<worker::worker* const> workers,
                                 dhcp_session& dhcp) {
  auto spec = port::parse_nic_spec(options.nic);
  if (!spec.value) return spec.error;
  const std::string isolation_notice = port::adopt_kernel_interface(*spec.value);
  port_addresses ours = addresses_for(options, *spec.value);
  if (!ours.fault.empty()) return ours.fault;
  const port::port_options wanted = options_of_port(options, *spec.value, ours, workers);
  auto opened = port::port::open(wanted);
  if (!opened.value) return opened.error;
  if (options.dhcp) ours = leased_addresses(options, *spec.value, *opened.value, dhcp);
  if (!ours.fault.empty()) return ours.fault;
  if (local.address != ip_address{} && std::ranges::count(ours.all, local.address) == 0 &&
      !is_kernel_address(local.address))
    return "cannot listen on " + options.host + ": the port's address is " +
           to_string(ours.all.front());
  shares_address_ = ours.link.is_shared;
  if (std::string why_not = open_sockets(limits); !why_not.empty()) return why_not;
  const port::port& nic = *opened.value;
  if (spec.value->is_hardware() && !options.dhcp) {
    ours.link.mtu = opened.value->queue(0).capabilities().mtu;
    if (const char* const why_not = net::fault_of(ours.link)) return why_not;
  }
  for (const std::string& notice : {isolation_notice, nic.memory_notice(), nic.device_notice()})
    if (!notice.empty()) notices_.push_back(notice);
  news_.emplace(nic.device_name());
  path_ = nic.device_name() + ": " + nic.path();
  auto made = std::make_shared<shared_port>(std::move(opened.value), wanted.key, ours.all, workers);
  if (workers.size() > 1)
    path_ += ", " + std::to_string(nic.queues()) + " queues for " + std::to_string(workers.size()) +
             " workers, spread " + (made->follows_nic ? "by the card" : "by ourselves");

  port_of_our_own_ = made;
  tcp::options settings;
  settings.steady_timeouts = 10;  // longer than the usual write deadline: see tcp/README.md
  // Large segments bring a usual window in one burst. The peer sends the next while that is read.
  settings.receive_buffer_bytes *= 2;
  // A frame for a TAP device takes about 10 us, because the worker runs the kernel's stack for it.
  if (spec.value->kind == port::nic_kind::tap) settings.send_cost = std::chrono::microseconds(10);
  // More than max_connections, so that clients cannot use up the connections for monitoring.
  settings.connections_max = static_cast<std::uint32_t>(limits.connections_max + limits.reserved);
  for (unsigned number = 0; number < workers.size(); ++number) {
    worker::worker& one = *workers[number];
    const on_node here(one.node);
    const std::string notice = made->nic->map_arena(number);
    if (!notice.empty() && std::ranges::count(notices_, notice) == 0) notices_.push_back(notice);
    auto& queue = one.capture_of.emplace(made->queue_of(number));
    auto& path = one.port.emplace(ours.link, settings, queue, one.memory, one.port_timers,
                                  one.choices, one.secret, one.tasks);
    path.tcp.dscps().set_dialled(route_dscp_);
    dial_over_port(one, made->director);
    if (workers.size() > 1 && number == steering::flow_director::reassembler)
      path.link.pass_reassembled_to(*made->views[number]);
    queue.annotate_from(path.tcp);
    queue.wake_by(one.sockets->descriptor());
    if (!shares_address_ && !options.jetstream.is_on)
      one.sockets->pace().set_interval_max(sockets::poll_pace::for_control);
  }
  take_from_kernel(tcp::limits::ephemeral_port_first,
                   tcp::limits::ephemeral_port_first + (tcp::limits::ephemeral_ports - 1));
  worker::worker& first = *workers.front();
  first.port->link.announce(worker::read_clock());
  if (options.dhcp)
    first.port->link.keep_lease(dhcp.client(), dhcp.status(), first.port->queue, first.port_timers);
  return "";
}

void transport::take_from_kernel(std::uint16_t first, std::uint16_t last) {
  port_of(port_of_our_own_)->take_ports(first, last);
}

void transport::count_losses() {
  port_of(port_of_our_own_)->count_losses();
}

std::string transport::limit_host_mtu() {
  return port_of(port_of_our_own_)->limit_host_mtu();
}

int transport::descriptor() const noexcept {
  const port::port* const nic = port_of(port_of_our_own_);
  return nic != nullptr ? nic->device_descriptor() : -1;
}

std::string transport::fault() {
  port::port* const nic = port_of(port_of_our_own_);
  return nic != nullptr ? nic->fault() : "";
}

nic_report transport::check_nic(instant now) {
  if (port_of_our_own_ == nullptr) return {};
  auto& opened = *static_cast<shared_port*>(port_of_our_own_.get());
  const std::uint64_t events = opened.nic->event_count();
  if (std::exchange(opened.events_seen, events) == events && now < opened.next_reading) return {};
  opened.next_reading = now + nic_reading_interval;
  if (now >= opened.next_statistics) {
    opened.next_statistics = now + nic_statistics_interval;
    opened.news.set_statistics(opened.nic->statistics());
  }
  return opened.news.tell(opened.nic->health(now), now);
}

std::string transport::losses() const {
  if (port_of_our_own_ == nullptr) return "";
  const auto& opened = *static_cast<const shared_port*>(port_of_our_own_.get());
  opened.nic->count_losses();
  port_figures all;
  for (unsigned number = 0; number < opened.workers; ++number)
    opened.queue_of(number).show_counters(all);
  return all.sums.text("Port", true);
}

}  // namespace wirebird::agent
