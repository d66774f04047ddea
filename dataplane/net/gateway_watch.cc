#include "dataplane/net/gateway_watch.hh"

#include "dataplane/net/limits.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::net {

namespace {

/// After an answer. With the probes that follow, a failure is reported within 15 s.
constexpr duration gateway_probe_interval = std::chrono::seconds(10);
/// If 5 % of the frames are lost in each direction, this many probes fail about once in two weeks.
constexpr unsigned gateway_probes_max = 5;
constexpr duration silent_gateway_probe_interval = std::chrono::seconds(3);
/// A router is watched for this long after its lifetime, so that an operator sees why it has gone.
constexpr duration expired_router_watch_time = std::chrono::minutes(10);

}  // namespace

gateway_watch::gateway_watch(const address_plan& plan, transmitter& out, timer_wheel& timers,
                             gateway_observer& observer, instant now)
    : plan_(plan), out_(out), timers_(timers), observer_(observer) {
  gateways_.reserve(configured_max + advertised_max);
  const auto add = [&](const ip_address& address) {
    if (gateways_.size() < configured_max && plan.source_for(address) &&
        std::ranges::count(gateways_, address, &watched_gateway::address) == 0)
      gateways_.push_back({.address = address, .since = now, .probe_at = now + announce_interval});
  };
  for (const auto& gateway : plan.default_gateways())
    if (gateway) add(*gateway);
  for (const static_route& route : plan.routes())
    if (route.kind == route_kind::gateway) add(route.gateway);
  configured_ = gateways_.size();
  arm_for_next_probe();
}

void gateway_watch::on_answer(const ip_address& from, const mac_address& mac,
                              instant now) noexcept {
  const auto found = std::ranges::find(gateways_, from, &watched_gateway::address);
  if (found == gateways_.end()) return;
  found->mac = mac;
  found->since = now;
  found->unanswered = 0;
  found->probe_at = now + gateway_probe_interval;
  if (std::exchange(found->state, gateway_state::answering) == gateway_state::silent)
    observer_.on_gateway_changed(*found);
  arm_for_next_probe();
}

// Only an answer shows that our frames reach the gateway (RFC 4861 7.3.1).
void gateway_watch::on_discovery(const discovery_message& message, const ip_address& sender,
                                 const mac_address& mac, instant now) noexcept {
  if (message.type == icmpv6_type::router_advertisement)
    on_router_advertisement(sender, message.lifetime, now);
  else if (message.type == icmpv6_type::neighbour_advertisement &&
           (message.flags & advertisement_solicited) != 0)
    on_answer(message.target, mac, now);
}

void gateway_watch::on_router_advertisement(const ip_address& router, duration lifetime,
                                            instant now) noexcept {
  if (!plan_.learns_router()) return;
  const auto found = std::ranges::find(gateways_, router, &watched_gateway::address);
  const instant forget_at = now + lifetime + expired_router_watch_time;
  if (found == gateways_.end()) {
    if (lifetime == duration::zero() || gateways_.size() == configured_ + advertised_max) return;
    gateways_.push_back({.address = router, .since = now, .probe_at = now, .forget_at = forget_at});
    arm_for_next_probe();
  } else if (found->forget_at == never) {
    return;  // it is also the gateway of a route
  } else if (lifetime == duration::zero()) {
    gateways_.erase(found);
  } else {
    found->forget_at = forget_at;
  }
}

void gateway_watch::on_timer(instant now) {
  std::erase_if(gateways_, [now](const watched_gateway& one) { return now >= one.forget_at; });
  for (watched_gateway& one : gateways_)
    if (now >= one.probe_at) probe(one, now);
  arm_for_next_probe();
}

void gateway_watch::probe(watched_gateway& gateway, instant now) noexcept {
  if (gateway.state != gateway_state::silent && gateway.unanswered++ == gateway_probes_max) {
    gateway.state = gateway_state::silent;
    observer_.on_gateway_changed(gateway);
  }
  const bool is_silent = gateway.state == gateway_state::silent;
  gateway.probe_at = now + (is_silent ? silent_gateway_probe_interval : arp_request_interval);
  // Only the first probe is a unicast, because another router may have taken over the address.
  const bool is_first = gateway.state == gateway_state::answering && gateway.unanswered == 1;
  out_.probe(gateway.address, is_first ? gateway.mac : broadcast_mac);
}

void gateway_watch::arm_for_next_probe() noexcept {
  if (gateways_.empty()) return;
  timers_.arm(*this, std::ranges::min(gateways_, {}, &watched_gateway::probe_at).probe_at);
}

}  // namespace wirebird::net
