#include "dataplane/port/port.hh"

#include "dataplane/base/check.hh"
#include "dataplane/port/device/device_watch.hh"
#include "dataplane/port/device/hardware.hh"
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/device/send_watchdog.hh"
#include "dataplane/port/device_path.hh"
#include "dataplane/port/eal.hh"
#include "dataplane/port/ethdev/nic.hh"
#include "dataplane/port/frame_pool_dpdk.hh"
#include "dataplane/port/host/host_interface.hh"
#include "dataplane/port/host/host_queue.hh"
#include "dataplane/port/memory.hh"
#include "dataplane/port/memory_plan.hh"
#include "dataplane/port/port_queue.hh"
#include "dataplane/port/queue_reserve.hh"
#include "dataplane/port/tap/tap_device.hh"
#include "dataplane/port/xdp/xdp_claim.hh"
#include "dataplane/port/xdp/xdp_rights.hh"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

namespace wirebird::port {

/// In the order in which they start; they end in the opposite one.
struct port::parts {
  std::string name;
  std::string path;
  std::string memory_notice;
  std::string lending_notice;  ///< of a virtual device
  hardware_survey hardware;
  std::string refusal;  ///< of take_ports()
  unsigned queues = 1;
  bool is_hardware = false;
  std::unique_ptr<xdp_claim> xdp;
  std::shared_ptr<wirebird::port::eal> eal;
  std::vector<std::unique_ptr<frame_pool_dpdk>> pools;
  std::unique_ptr<driver> device;
  std::unique_ptr<device_watch> watch;
  std::vector<send_watchdog> watchdogs;            ///< one for each queue of a NIC
  std::vector<arena*> memories;                    ///< one for each worker; may be null
  std::optional<frame_sorter> sorter;              ///< with a host interface
  std::vector<std::unique_ptr<port_queue>> views;  ///< one for each worker
  // Of a PCI device that the kernel uses, too.
  alignas(port_set::alignment) std::array<std::uint8_t, port_set::bytes> host_ports{};  ///< ours
  std::unique_ptr<host_interface> host;
  std::vector<std::unique_ptr<host_queue>> host_views;  ///< in front of the others
};

namespace {

/// A driver that is asked about a device in reset may wait for it for seconds.
bool answers(const device_watch& watch) noexcept {
  const device_events events = watch.events();
  return !events.is_resetting && !events.needs_restart;
}

}  // namespace

std::string port::claim(const port_options& options, parts& made) {
  const nic_spec& spec = options.nic;
  check(options.workers > 0);
  made.queues = options.workers;
  if (spec.is_hardware()) {
    made.hardware = survey_hardware(spec, options.ours.is_leased);
    return made.hardware.obstacle;
  }
  if (spec.kind == nic_kind::tap) {
    auto taken = tap_device::attach(spec, options.memories);
    if (!taken) return taken.error();
    made.device = std::move(*taken);
    return {};
  }
  if (spec.kind != nic_kind::af_xdp) return {};
  const unsigned there = receive_queues_of(spec.name);
  if (there > spec.first_queue) made.queues = std::min(made.queues, there - spec.first_queue);
  allow_locked_memory();
  auto taken = xdp_claim::take(spec, made.queues);
  if (!taken) return taken.error();
  made.xdp = std::move(*taken);
  return {};
}

std::string port::attach_device(const port_options& options, parts& made) {
  if (options.nic.kind == nic_kind::tap) return {};
  auto attached = nic::attach(options.nic, options.ours, made.queues, made.eal->log());
  if (!attached) return attached.error();
  made.device = std::move(*attached);
  return {};
}

std::string port::make_pools(const port_options& options, std::uint32_t mtu, parts& made) {
  made.pools.clear();
  for (unsigned index = 0; index < options.workers; ++index) {
    const int node = node_of(options, index);
    const unsigned worker = options.first_worker + index;
    auto pool = frame_pool_dpdk::make(worker, shape_of_pool(options, mtu),
                                      node < 0 ? made.device->memory_node() : node);
    if (!pool) return pool.error() + missing_frames(options, mtu, options.workers - index);
    if (node >= 0 && (*pool)->node() != node && !options.no_huge && made.memory_notice.empty())
      made.memory_notice = "NUMA node " + std::to_string(node) +
                           " has no room for the frames of worker " + std::to_string(worker) +
                           ", so they lie on another";
    made.pools.push_back(std::move(*pool));
  }
  return {};
}

result<> port::make_all_pools(std::span<const port_options> all,
                              std::span<const std::unique_ptr<parts>> attached) {
  queue_reserve reserve;
  for (const port_options& options : all)
    if (result<> added = reserve.add(options); !added) return added;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const port_options& options = all[i];
    parts& made = *attached[i];
    made.memory_notice = made.eal->memory_notice();
    std::string fault = make_pools(options, options.nic.mtu.value_or(made.device->own_mtu()), made);
    // DPDK's memory was reserved before the device could name its MTU.
    if (!fault.empty() && !options.nic.mtu) fault = make_pools(options, mtu_default, made);
    if (!fault.empty()) return std::unexpected(std::move(fault));
  }
  return {};
}

std::string port::open_device(const port_options& options, parts& made) {
  made.queues = std::min(made.queues, made.device->queues_max());
  std::string fault =
      made.device->start(std::span(made.pools).first(made.queues), options.key, made.eal->log());
  // The AF_XDP driver does not say why the kernel has refused its frames (the UMEM).
  if (!fault.empty() && made.eal->log().last_after("Failed to create ").starts_with("umem")) {
    const std::string remedy = locked_memory_remedy(
        made.queues * frame_pool_dpdk::memory_bytes(shape_of_pool(options), ordinary_page_bytes()));
    if (!remedy.empty()) fault += "; " + remedy;
  }
  if (!fault.empty()) return fault;
  made.watch = made.device->watch();
  made.eal->log().clear();  // errors of a start that succeeded are about optional features
  if (made.is_hardware) made.watchdogs.resize(made.queues);
  return {};
}

port::port(std::unique_ptr<parts> made) noexcept : parts_(std::move(made)) {}

port::~port() {
  if (!parts_->is_hardware) return;
  parts_->host_views.clear();
  parts_->views.clear();
  parts_->watch.reset();
  parts_->device.reset();
  std::size_t lost = 0;
  for (const auto& pool : parts_->pools) lost += pool->in_use();
  if (lost > 0)
    parts_->eal->log().print(parts_->name + ": the driver has not returned " +
                             std::to_string(lost) + " frames\n");
}

result<std::unique_ptr<port>> port::open(const port_options& options) {
  auto opened = open_all({&options, 1});
  if (!opened) return std::unexpected(std::move(opened.error()));
  return std::move(opened->front());
}

result<std::vector<std::unique_ptr<port>>> port::open_all(std::span<const port_options> all) {
  std::vector<std::unique_ptr<parts>> claimed;
  eal_options environment;
  for (const port_options& options : all) {
    parts& made = *claimed.emplace_back(std::make_unique<parts>());
    if (std::string fault = claim(options, made); !fault.empty())
      return std::unexpected(std::move(fault));
    add_requirements(options, made.hardware, environment);
  }
  auto started = eal::start(environment);
  if (!started) return std::unexpected(std::move(started.error()));
  const std::shared_ptr<eal> dpdk = std::move(*started);
  // Starting a device clears DPDK's log, which tells why another one could not be probed.
  for (std::size_t i = 0; i < all.size(); ++i) {
    claimed[i]->eal = dpdk;
    if (std::string fault = attach_device(all[i], *claimed[i]); !fault.empty())
      return std::unexpected(std::move(fault));
  }
  if (result<> made = make_all_pools(all, claimed); !made)
    return std::unexpected(std::move(made.error()));
  std::vector<std::unique_ptr<port>> ports;
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto opened = start(all[i], std::move(claimed[i]));
    if (!opened) return std::unexpected(std::move(opened.error()));
    ports.push_back(std::move(*opened));
  }
  dpdk->log().include_warnings();
  return ports;
}

result<std::unique_ptr<port>> port::start(const port_options& options,
                                          std::unique_ptr<parts> made) {
  made->name = options.nic.name;
  made->is_hardware = options.nic.is_hardware();
  std::string fault = open_device(options, *made);
  if (!fault.empty()) return std::unexpected(std::move(fault));
  const device_facts& facts = made->device->facts();
  made->path = path_of(facts);

  made->memories = options.memories;
  made->memories.resize(options.workers);
  for (std::uint16_t index = 0; index < options.workers; ++index) {
    const port_queue::place at{
        .queue = index < made->queues ? &made->device->queue(index) : nullptr,
        .arp = index == 0 ? made->device->arp() : nullptr,
        .trusts_checksums = options.trust_receive_checksums,
        .vlan = options.nic.vlan,
        .memory = made->memories[index]};
    if (at.queue != nullptr && at.memory != nullptr) at.queue->use_arena(*at.memory, {});
    made->views.push_back(std::make_unique<port_queue>(at, facts, *made->pools[index]));
  }
  std::unique_ptr<port> opened(new port(std::move(made)));
  // A peer maps our memory when it attaches. Nothing is pinned, so NUMA nodes do not matter yet.
  if (!options.nic.is_hardware() && facts.limits.external_buffers)
    for (unsigned index = 0; index < options.workers; ++index)
      if (const result<> lent = opened->lend_arena(index); !lent)
        opened->parts_->lending_notice = lent.error();
  opened->parts_->device->attach_peer();
  if (!options.nic.host.empty() && !options.ours.is_leased)
    fault = opened->share_with_host(options.nic.host, facts.capabilities.mtu, options.ours);
  if (!fault.empty()) return std::unexpected(std::move(fault));
  return opened;
}

std::string port::share_with_host(const std::string& interface, std::uint32_t mtu,
                                  const own_traffic& ours) {
  auto host = host_interface::open(interface, parts_->device->facts().mac, mtu, ours);
  if (!host) return host.error();
  parts_->host = std::move(*host);
  const frame_sorter& sorter = parts_->sorter.emplace(ours, port_set(parts_->host_ports.data()));
  for (const auto& view : parts_->views) {
    view->share_with_kernel(sorter);
    parts_->host_views.push_back(std::make_unique<host_queue>(
        *view, sorter, parts_->host->descriptor(), parts_->host_views.empty()));
  }
  return {};
}

std::string port::limit_host_mtu() {
  if (parts_->host == nullptr) return {};
  return parts_->host->limit_mtu(parts_->device->facts().capabilities.mtu);
}

unsigned port::queues() const noexcept {
  return parts_->queues;
}

packet_queue& port::queue(unsigned index) noexcept {
  check(index < parts_->views.size());
  if (!parts_->host_views.empty()) return *parts_->host_views[index];
  return *parts_->views[index];
}

std::string port::map_arena(unsigned worker) {
  return parts_->is_hardware ? lend_arena(worker).error_or("") : parts_->lending_notice;
}

result<> port::lend_arena(unsigned worker) {
  const device_facts& facts = parts_->device->facts();
  arena* const memory = parts_->memories.at(worker);
  if (worker >= queues() || memory == nullptr || !facts.capabilities.segments_tcp) return {};
  const std::string copies =
      parts_->name + " sends copies of payloads instead of reading them in place: ";
  if (!facts.limits.external_buffers)
    return std::unexpected(copies + "its driver sends only from its own buffers");
  check(parts_->is_hardware || memory->blocks_in_use() == 0, "sharing an arena erases it");
  // Mapping pins memory, so it covers only as much as is in flight at a time. This also bounds what
  // a NIC can hold.
  constexpr std::size_t mapped_bytes_max = std::size_t{32} << 20;
  const mutable_bytes front =
      memory->prefer_front(std::min(mapped_bytes_max, memory->limit_bytes() / 8));
  if (const std::string cause = parts_->device->map_for_dma(front); !cause.empty())
    return std::unexpected(copies + cause);
  parts_->device->queue(worker).use_arena(*memory, front);
  return {};
}

const counters& port::counts(unsigned index) const noexcept {
  check(index < parts_->views.size());
  return parts_->views[index]->counts();
}

const rss_layout& port::rss() const noexcept {
  return parts_->device->facts().rss;
}

bool port::set_rss_table(std::span<const std::uint16_t> queues) {
  return answers(*parts_->watch) && parts_->device->set_rss_table(queues);
}

std::optional<port_set> port::shared_ports() const noexcept {
  if (parts_->host != nullptr) return port_set(parts_->host_ports.data());
  return parts_->device->shared_ports();
}

void port::take_ports(std::uint16_t first, std::uint16_t last) {
  if (std::optional<port_set> ours = shared_ports())
    ours->add(first, last);
  else if (parts_->refusal.empty())
    parts_->refusal = parts_->device->take_ports(first, last);
}

device_losses port::losses() const {
  return answers(*parts_->watch) ? parts_->device->losses() : device_losses{};
}

void port::count_losses() {
  parts_->views.front()->lost().raise_to(losses());
}

int port::device_descriptor() const noexcept {
  return parts_->watch->descriptor();
}

bool port::is_gone() noexcept {
  return parts_->watch->is_gone();
}

std::string port::fault() {
  if (is_gone())
    return parts_->name +
           " is gone: the device was deleted, moved to another network namespace or taken out of "
           "the machine";
  if (const std::string change = parts_->watch->change(); !change.empty())
    return parts_->name + " works again only after a restart, because " + change;
  if (parts_->watch->events().needs_restart)
    return parts_->name +
           " was reset by its host or firmware, and works again only after a restart";
  if (const result<> left = parts_->device->remove_members(parts_->watch->events().failed); !left)
    return left.error();
  for (std::size_t index = 0; index < parts_->watchdogs.size(); ++index)
    if (parts_->watchdogs[index].has_expired())
      return parts_->name + " has stopped sending: queue " + std::to_string(index) +
             " has accepted no packet for " + std::to_string(send_watchdog::timeout.count()) +
             " s although the link is up";
  return parts_->refusal.empty() ? "" : parts_->name + " " + parts_->refusal;
}

std::uint64_t port::event_count() const noexcept {
  return parts_->watch->events().count;
}

nic_health port::health(instant time) {
  const device_events events = parts_->watch->events();
  nic_health now;
  now.resets = events.resets;
  now.is_resetting = events.is_resetting;
  if (answers(*parts_->watch)) {
    now.links = parts_->device->links();
    now.wire_mbps = parts_->device->wire_mbps(now.links);
    if (now.links.empty())
      now.links = {{.device = parts_->name, .is_up = true, .is_active = true, .speed_mbps = 0}};
  }
  const bool has_link = std::ranges::any_of(now.links, &link_state::is_active);
  for (unsigned index = 0; index < parts_->watchdogs.size(); ++index)
    parts_->watchdogs[index].observe(
        {counts(index).sent.value(), counts(index).send_stalled.value(), has_link}, time);
  if (parts_->xdp != nullptr) parts_->xdp->count_unread_queues(now);
  now.errors = parts_->eal->log().take_errors();
  return now;
}

std::vector<nic_statistic> port::statistics() const {
  if (!answers(*parts_->watch)) return {};
  return parts_->device->statistics();
}

const std::string& port::device_name() const noexcept {
  return parts_->name;
}

const std::string& port::path() const noexcept {
  return parts_->path;
}

const std::string& port::device_notice() const noexcept {
  return parts_->device->facts().notice;
}

const std::string& port::memory_notice() const noexcept {
  return parts_->memory_notice;
}

}  // namespace wirebird::port
