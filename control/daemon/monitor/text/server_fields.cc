#include "control/daemon/monitor/text/server_fields.hh"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace wirebird::control {

namespace {

/// `name`: of the counters, behind the kind of link.
void add_by_kind(json_text& out, std::string_view key, std::uint64_t all, const snapshot& from,
                 const std::string& name) {
  out.begin_object(key);
  out.add("clients", all - std::min(all, from.counter_of_links(name)));
  out.add("routes", from.counter("broker.route_" + name));
  out.add("gateways", from.counter("broker.gateway_" + name));
  out.add("leafs", from.counter("broker.leaf_" + name));
  out.end_object();
}

}  // namespace

void add_slow_consumer_stats(json_text& out, const snapshot& from, bool if_any) {
  const std::uint64_t all = from.slow_consumers();
  if (all > 0 || !if_any) add_by_kind(out, "slow_consumer_stats", all, from, "slow_consumers");
}

void add_stale_connection_stats(json_text& out, const snapshot& from, bool if_any) {
  const std::uint64_t all = from.counter("broker.stale_connections");
  if (all > 0 || !if_any)
    add_by_kind(out, "stale_connection_stats", all, from, "stale_connections");
}

}  // namespace wirebird::control
