#include "dataplane/worker/network_writer.hh"

#include "dataplane/net/limits.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/plane/traffic_layout.hh"

#include <algorithm>

namespace wirebird::worker {

namespace {

using protocol::plane::entry_kind;
using protocol::plane::entry_state;
using protocol::plane::network_entry;
using protocol::plane::route_rows_max;

/// So that a step takes less than 20 us.
constexpr std::size_t network_entries_per_step = 128;

static_assert(protocol::plane::network_entry_rows >=
              2 * net::addresses_max + 2 + route_rows_max + net::neighbours_max);
static_assert(protocol::plane::gateway_rows_max >=
              net::gateway_watch::configured_max + net::gateway_watch::advertised_max);

void write_entry(std::uint8_t* rows, std::size_t index, const network_entry& entry) noexcept {
  protocol::plane::write_locked(rows + index * protocol::plane::stride_of<network_entry>, &entry,
                                sizeof entry);
}

network_entry entry_of(entry_kind kind, entry_state state, const interface_address& of) noexcept {
  network_entry entry{};
  entry.kind = kind;
  entry.state = state;
  entry.address = of.address.octets;
  entry.prefix_length = of.prefix_length;
  return entry;
}

network_entry entry_of(const net::local_address& ours) noexcept {
  entry_state state = entry_state::own_address;
  if (ours.announcer == net::announced_by::kernel) state = entry_state::shared_address;
  if (ours.announcer == net::announced_by::balancer) state = entry_state::virtual_address;
  return entry_of(entry_kind::address, state, ours);
}

network_entry entry_of(const static_route& route) noexcept {
  const entry_state origin = route.is_learned ? entry_state::learned : entry_state::configured;
  network_entry entry = entry_of(entry_kind::route, origin, route.network);
  if (route.kind == route_kind::gateway) entry.gateway = route.gateway.octets;
  entry.drops_packets = route.kind == route_kind::unreachable ? 1 : 0;
  return entry;
}

network_entry default_route_via(const ip_address& gateway, entry_state origin) noexcept {
  network_entry entry = entry_of(entry_kind::route, origin, {network_address({gateway, 0}), 0});
  entry.gateway = gateway.octets;
  return entry;
}

/// returns: the advertised router that gets the packets for which there is no other route, or null.
const ip_address* router_in_use(const net::address_plan& plan, instant now) noexcept {
  static constexpr ip_address elsewhere{
      {0x01, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};  // RFC 6666
  if (!plan.learns_router() || plan.route_to(elsewhere) != nullptr) return nullptr;
  const ip_address* const hop = plan.next_hop(elsewhere, now);
  return hop == &elsewhere ? nullptr : hop;
}

network_entry entry_of(const net::neighbours::summary& neighbour, instant now) noexcept {
  using state = net::neighbours::state;
  network_entry entry =
      entry_of(entry_kind::neighbour, entry_state::resolving, {neighbour.address, 0});
  if (neighbour.state == state::resolving) return entry;
  entry.since_ns = neighbour.since.time_since_epoch().count();
  entry.state = entry_state::unreachable;
  if (neighbour.state == state::unreachable) return entry;
  entry.mac = neighbour.mac.octets;
  if (neighbour.state == state::probing)
    entry.state = entry_state::probing;
  else
    entry.state = now - neighbour.since < net::neighbour_fresh_for ? entry_state::reachable
                                                                   : entry_state::stale;
  return entry;
}

network_entry entry_of(const net::watched_gateway& gateway) noexcept {
  network_entry entry = entry_of(entry_kind::gateway, entry_state::resolving, {gateway.address, 0});
  if (gateway.state == net::gateway_state::unknown) return entry;
  entry.state = gateway.state == net::gateway_state::silent ? entry_state::unreachable
                                                            : entry_state::reachable;
  entry.mac = gateway.mac.octets;
  entry.since_ns = gateway.since.time_since_epoch().count();
  return entry;
}

}  // namespace

void network_writer::add(const network_entry& entry) noexcept {
  write_entry(share_.entries, entry_rows_++, entry);
}

void network_writer::begin_list(const port_path& port, bool with_routes, instant now) noexcept {
  if (share_.entries == nullptr) return;
  entry_rows_ = 0;
  places_left_ = port.link.neighbour_table().places();
  if (!with_routes) return;
  const net::address_plan& plan = port.link.addresses();
  routes_left_ = std::min(plan.routes().size(), route_rows_max);
  for (const net::local_address& ours : plan.all()) {
    add(entry_of(ours));
    if (ours.prefix_length < (ours.address.is_v4() ? 32 : 128))
      add(entry_of(entry_kind::route, entry_state::connected,
                   {network_address(ours), ours.prefix_length}));
  }
  for (const auto& gateway : plan.default_gateways())
    if (gateway) add(default_route_via(*gateway, entry_state::configured));
  if (const ip_address* const router = router_in_use(plan, now))
    add(default_route_via(*router, entry_state::advertised));
}

void network_writer::continue_list(const port_path& port, instant now) noexcept {
  for (std::size_t i = 0; i < network_entries_per_step && is_listing(); ++i) {
    if (routes_left_ > 0) {
      add(entry_of(port.link.addresses().routes()[--routes_left_]));
    } else if (const auto neighbour = port.link.neighbour_table().summary_at(--places_left_);
               neighbour.state != net::neighbours::state::unused) {
      add(entry_of(neighbour, now));
    }
  }
}

void network_writer::write_device(const port_path& port) const noexcept {
  if (share_.device == nullptr) return;
  protocol::plane::device_row row{};
  for (const net::watched_gateway& gateway : port.link.gateways())
    write_entry(share_.gateways, row.gateway_rows++, entry_of(gateway));
  const std::size_t routes = port.link.addresses().routes().size();
  row.name.assign(port.device);
  row.mac = port.queue.mac().octets;
  row.mtu = static_cast<std::uint16_t>(port.link.mtu());
  row.first_worker = port.first_worker;
  row.half_open = static_cast<std::uint32_t>(port.tcp.half_open_connections());
  row.time_wait = static_cast<std::uint32_t>(port.tcp.time_waits());
  row.entry_rows = entry_rows_;
  row.routes_missing = static_cast<std::uint32_t>(routes - std::min(routes, route_rows_max));
  protocol::plane::write_locked(share_.device, &row, sizeof row);
}

}  // namespace wirebird::worker
