// /netz: what `ip` and `ss` would show if the kernel had the NIC, and the clients with packet loss.
#include "control/daemon/monitor/netz.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/nic_metrics.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "protocol/plane/nic_metrics.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

using protocol::plane::entry_kind;
using protocol::plane::entry_state;
using protocol::plane::network_entry;

/// The part of each NIC's neighbours that a response lists.
struct neighbour_range {
  std::size_t offset = 0;
  std::size_t limit = 0;
  bool is_whole = false;  ///< the response lists all neighbours, and all clients with packet loss
};

std::string_view entry_state_text(entry_state state) {
  constexpr std::array<std::string_view, 12> names{
      "own",        "shared",    "virtual",   "connected", "configured", "learned",
      "advertised", "resolving", "reachable", "stale",     "probing",    "unreachable"};
  static_assert(names.size() == static_cast<std::size_t>(entry_state::unreachable) + 1);
  const auto index = static_cast<std::size_t>(state);
  return index < names.size() ? names[index] : "unknown";
}

/// returns: an empty text for an unknown address.
std::string mac_text(const std::array<std::uint8_t, 6>& octets) {
  if (octets == std::array<std::uint8_t, 6>{}) return "";
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t each : octets) text += {':', digits[each / 16U], digits[each % 16U]};
  return text.substr(1);
}

std::string prefix_text(const network_entry& entry) {
  return address_text(entry.address) + "/" + std::to_string(entry.prefix_length);
}

std::vector<network_entry> entries_of_kind(const device_view& nic, entry_kind kind) {
  std::vector<network_entry> found;
  for (const network_entry& each : nic.entries)
    if (each.kind == kind) found.push_back(each);
  return found;
}

/// The members of a neighbour or a gateway.
void add_host(json_text& out, const snapshot& from, const network_entry& host) {
  out.add("ip", address_text(host.address));
  out.add_unless_empty("mac", mac_text(host.mac));
  out.add("state", entry_state_text(host.state));
  if (host.since_ns != 0) out.add("since", go_time(from.wall_ns(host.since_ns)));
}

/// Each worker has a table of its own. returns: the most recent entry for each address, with the
/// neighbours that do not answer in front, so that a limit does not hide them.
std::vector<network_entry> merged_neighbours(const device_view& nic) {
  std::vector<network_entry> all = entries_of_kind(nic, entry_kind::neighbour);
  const auto is_waiting = [](const network_entry& one) {
    return one.state == entry_state::resolving || one.state == entry_state::probing;
  };
  std::ranges::sort(all, {}, [&](const network_entry& one) {
    return std::pair(one.address,
                     is_waiting(one) ? std::numeric_limits<std::int64_t>::min() : -one.since_ns);
  });
  all.erase(std::ranges::unique(all, {}, &network_entry::address).begin(), all.end());
  std::ranges::stable_sort(all, {}, [](const network_entry& one) {
    return one.state != entry_state::unreachable && one.state != entry_state::resolving;
  });
  return all;
}

void add_neighbours(json_text& out, const snapshot& from, const device_view& nic,
                    const neighbour_range& range) {
  const std::vector<network_entry> all = merged_neighbours(nic);
  const std::size_t begin = range.is_whole ? 0 : std::min(range.offset, all.size());
  const std::size_t end =
      range.is_whole ? all.size() : begin + std::min(range.limit, all.size() - begin);
  out.add("total_neighbours", all.size());
  out.begin_array("neighbours");
  for (std::size_t i = begin; i < end; ++i) {
    out.begin_object();
    add_host(out, from, all[i]);
    out.end_object();
  }
  out.end_array();
}

void add_ip_routes(json_text& out, const device_view& nic) {
  std::vector<network_entry> routes = entries_of_kind(nic, entry_kind::route);
  std::ranges::stable_sort(routes, {}, [](const network_entry& one) {
    return std::pair(one.address, one.prefix_length);
  });
  out.add("total_routes", routes.size() + nic.device.routes_missing);
  out.begin_array("routes");
  for (const network_entry& route : routes) {
    out.begin_object();
    out.add("network", prefix_text(route));
    if (route.gateway != std::array<std::uint8_t, 16>{})
      out.add("gateway", address_text(route.gateway));
    if (route.drops_packets != 0) out.add("unreachable", true);
    out.add("origin", entry_state_text(route.state));
    out.end_object();
  }
  out.end_array();
}

void add_device(json_text& out, const snapshot& from, const device_view& nic,
                const neighbour_range& range) {
  out.begin_object();
  out.add("name", nic.device.name.view());
  out.add("mac", mac_text(nic.device.mac));
  out.add("mtu", nic.device.mtu);
  out.add("first_worker", nic.device.first_worker);
  out.add("workers", nic.workers);
  out.add("half_open", nic.device.half_open);
  out.add("time_wait", nic.device.time_wait);
  out.begin_array("addresses");
  for (const network_entry& address : entries_of_kind(nic, entry_kind::address)) {
    out.begin_object();
    out.add("address", prefix_text(address));
    out.add("kind", entry_state_text(address.state));
    out.end_object();
  }
  out.end_array();
  add_ip_routes(out, nic);
  out.begin_array("gateways");
  for (const network_entry& gateway : nic.gateways) {
    out.begin_object();
    add_host(out, from, gateway);
    out.end_object();
  }
  out.end_array();
  add_neighbours(out, from, nic, range);
  out.end_object();
}

/// One for each NIC, and for each member of a bond.
void add_physical_links(json_text& out, const snapshot& from) {
  namespace metrics = protocol::plane::nic_metrics;
  constexpr std::uint64_t bytes_per_megabit = 125'000;
  const auto speeds = nic_samples(from.nic_metrics, metrics::link_speed.name);
  const auto active = nic_samples(from.nic_metrics, metrics::link_active.name);
  const auto unjoined = nic_samples(from.nic_metrics, metrics::link_unjoined.name);
  out.begin_array("links");
  for (const nic_sample& link : nic_samples(from.nic_metrics, metrics::link_up.name)) {
    out.begin_object();
    out.add("name", link.device);
    out.add("up", link.value != 0);
    const auto value_in = [&link](const std::vector<nic_sample>& samples) -> std::uint64_t {
      const auto found = std::ranges::find(samples, link.device, &nic_sample::device);
      return found != samples.end() ? found->value : 0;
    };
    out.add("active", value_in(active) != 0);
    if (value_in(unjoined) != 0) out.add("unjoined", true);
    out.add_unless_zero("speed_mbps", value_in(speeds) / bytes_per_megabit);
    out.end_object();
  }
  out.end_array();
}

void add_lossy_clients(json_text& out, const snapshot& from, std::size_t limit) {
  const auto& all = from.network.lossy_clients;
  const auto rounded = [](float percent) { return std::round(10.0 * double{percent}) / 10; };
  out.add("total_lossy_clients", all.size());
  out.begin_array("lossy_clients");
  for (std::size_t i = 0; i < std::min(limit, all.size()); ++i) {
    out.begin_object();
    out.add("cid", all[i].cid);
    out.add_unless_empty("name", all[i].name.view());
    out.add("ip", address_text(all[i].address));
    out.add("port", all[i].port);
    out.add("behind_gap_percent", rounded(all[i].incoming_percent));
    out.add("retransmitted_percent", rounded(all[i].outgoing_percent));
    out.end_object();
  }
  out.end_array();
}

page render_netz(const snapshot& from, const neighbour_range& range) {
  constexpr std::size_t lossy_clients_max = 256;
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("transport", from.server.transport);
  out.add("offset", range.offset);
  out.add("limit", range.limit);
  out.begin_array("devices");
  for (const device_view& nic : from.network.devices) add_device(out, from, nic, range);
  out.end_array();
  add_physical_links(out, from);
  add_lossy_clients(out, from,
                    range.is_whole ? from.network.lossy_clients.size() : lossy_clients_max);
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

void add_network_faults(json_text& out, const snapshot& from) {
  constexpr std::size_t lossy_clients_max = 10;
  out.begin_array("silent_gateways");
  for (const device_view& nic : from.network.devices) {
    for (const network_entry& gateway : nic.gateways) {
      if (gateway.state != entry_state::unreachable) continue;
      out.begin_object();
      out.add("device", nic.device.name.view());
      add_host(out, from, gateway);
      out.end_object();
    }
  }
  out.end_array();
  std::vector<std::string> unjoined;
  for (const nic_sample& link :
       nic_samples(from.nic_metrics, protocol::plane::nic_metrics::link_unjoined.name))
    if (link.value != 0) unjoined.emplace_back(link.device);
  out.add("unjoined_links", unjoined);
  add_lossy_clients(out, from, lossy_clients_max);
}

page_plan plan_netz(const query& asked) {
  constexpr std::int64_t limit_default = 1024;
  constexpr std::int64_t limit_max = 4096;
  const std::int64_t limit = asked.integer("limit");
  const neighbour_range range{
      static_cast<std::size_t>(std::max<std::int64_t>(asked.integer("offset"), 0)),
      static_cast<std::size_t>(limit <= 0 ? limit_default : std::min(limit, limit_max)),
      lists::list_query::is_in(asked)};
  const auto render = [range](const snapshot& from) { return render_netz(from, range); };
  return lists::with_selection("netz", asked, {{.network = true, .network_lists = true}, render});
}

}  // namespace wirebird::control
