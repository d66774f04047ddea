#include "control/daemon/discovery/name_watch.hh"

#include "control/common/dns.hh"

#include <algorithm>

namespace wirebird::control {

namespace {

constexpr std::chrono::seconds lookup_pause_min{1}, lookup_pause_max{60};
/// getaddrinfo() does not tell the time to live. This is that of Kubernetes' DNS.
constexpr std::chrono::seconds assumed_ttl{5};

/// Whether the routes may all lead to this server: at most one for each address family.
bool may_be_alone(const found_routes& routes) {
  const auto v6 = std::ranges::count_if(
      routes, [](const auto& each) { return each.first.host.find(':') != std::string::npos; });
  return v6 <= 1 && std::ssize(routes) - v6 <= 1;
}

}  // namespace

name_watch::view name_watch::resolve() const {
  const bool is_srv = name_.starts_with('_');
  const dns::answer targets =
      is_srv ? dns::targets_of(name_, server_) : dns::answer{.found = {host_port::parse(name_)}};
  view resolved{.error = targets.error, .pause = targets.ttl.value_or(lookup_pause_max)};
  std::string missing;
  for (const host_port& target : targets.found) {
    // An SRV target is absolute, so the search list does not apply.
    const dns::answer addresses = dns::addresses_of(target.host + (is_srv ? "." : ""), server_);
    // A record may outlive the name of its target, which matters only if no other target is left.
    if (!addresses.error.empty())
      (addresses.is_temporary ? resolved.error : missing) = target.host + ": " + addresses.error;
    if (addresses.ttl || !is_srv)
      resolved.pause = std::min(resolved.pause, addresses.ttl.value_or(assumed_ttl));
    const std::string name =
        target.host.substr(0, target.host.size() - (target.host.ends_with('.') ? 1U : 0U));
    for (const host_port& each : addresses.found)
      resolved.routes.try_emplace({each.host, target.port}, target.is_address() ? "" : name);
  }
  if (resolved.routes.empty() && resolved.error.empty()) resolved.error = missing;
  return resolved;
}

name_watch::view name_watch::look_up() {
  view resolved = resolve();
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(last_, resolved.routes) != resolved.routes) changed_at_ = now;
  // The time to live does not tell when members change: Docker's resolver always says 600 s. One
  // change is often followed by others, so the pause grows with the time since the last one.
  const auto stable_for = std::chrono::duration_cast<std::chrono::seconds>(now - changed_at_);
  resolved.pause = may_be_alone(resolved.routes) ? lookup_pause_min
                                                 : std::clamp(std::min(resolved.pause, stable_for),
                                                              lookup_pause_min, lookup_pause_max);
  return resolved;
}

}  // namespace wirebird::control
