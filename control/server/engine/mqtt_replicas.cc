#include "control/server/engine/mqtt_replicas.hh"

#include "control/config/rows/jetstream.hh"

#include <algorithm>
#include <chrono>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include <netdb.h>

namespace wirebird::agent {

namespace {

constexpr std::size_t default_replicas_max = 3;
constexpr duration lookup_pause_min = std::chrono::milliseconds(250);
constexpr duration lookup_pause_max = std::chrono::seconds(30);
constexpr duration lookup_check_interval = std::chrono::milliseconds(50);

bool derives_mqtt_replicas(const config::options& run) {
  return run.mqtt.port && run.mqtt.stream_replicas <= 0 && run.jetstream.is_on &&
         config::has_clustered_engine(run);
}

/// One server may have an address of each family, so only the larger family counts. A host whose
/// lookup fails keeps its count.
route_address_counts resolved_counts(route_address_counts hosts) {
  for (auto& [host, count] : hosts) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* list = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &hints, &list) != 0) continue;
    std::map<int, std::set<std::string>> by_family;
    for (const addrinfo* each = list; each != nullptr; each = each->ai_next)
      by_family[each->ai_family].emplace(reinterpret_cast<const char*>(each->ai_addr),
                                         each->ai_addrlen);
    freeaddrinfo(list);
    count = std::max(by_family[AF_INET].size(), by_family[AF_INET6].size());
  }
  return hosts;
}

std::size_t address_count(const route_address_counts& counts, const std::string& host) {
  const auto found = counts.find(host);
  return found == counts.end() ? 1 : found->second;
}

}  // namespace

std::size_t mqtt_stream_replicas(const config::options& run, const route_address_counts& counts) {
  if (run.mqtt.stream_replicas > 0) return static_cast<std::size_t>(run.mqtt.stream_replicas);
  if (!derives_mqtt_replicas(run)) return 1;
  if (run.discovery.is_on()) return default_replicas_max;
  std::size_t servers = 0;
  for (const config::route_url& each : run.cluster.routes)
    servers += address_count(counts, each.host);
  return std::clamp<std::size_t>(servers, 1, default_replicas_max);
}

bool route_address_counter::serve(const config::options& run, std::size_t routes, instant now) {
  bool has_changed = false;
  if (lookup_.valid()) {
    loop_.wake_in(lookup_check_interval);
    if (lookup_.wait_for(duration::zero()) != std::future_status::ready) return false;
    const route_address_counts before = std::exchange(counts_, lookup_.get());
    has_changed = before != counts_;
  }
  if (!derives_mqtt_replicas(run) || mqtt_stream_replicas(run, {}) == default_replicas_max)
    return has_changed;
  route_address_counts hosts;
  for (const config::route_url& each : run.cluster.routes)
    hosts[each.host] = address_count(counts_, each.host);
  if (std::exchange(routes_, routes) != routes || hosts != counts_) pause_ = {};
  loop_.wake_at(last_lookup_ + pause_);
  if (now < last_lookup_ + pause_) return has_changed;
  counts_ = hosts;
  last_lookup_ = now;
  pause_ = std::clamp(2 * pause_, lookup_pause_min, lookup_pause_max);
  std::packaged_task<route_address_counts(route_address_counts)> task(resolved_counts);
  lookup_ = task.get_future();
  try {
    // The thread is detached, so that a silent DNS server does not delay the shutdown.
    std::thread(std::move(task), std::move(hosts)).detach();
  } catch (const std::system_error&) {
    lookup_ = {};  // the next attempt follows the pause
  }
  return has_changed;
}

}  // namespace wirebird::agent
