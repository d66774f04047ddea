#include "dataplane/net/router_watch.hh"

#include "dataplane/net/limits.hh"

#include <array>
#include <cstddef>
#include <span>

namespace wirebird::net {

void router_watch::on_advertisement(const ip_address& router, int preference, duration lifetime,
                                    instant now) noexcept {
  routers_.offer(router, preference, lifetime, now);
  if (routers_.all().size() > 1 && !is_armed()) timers_.arm(*this, now + arp_request_interval);
}

void router_watch::on_timer(instant now) {
  // A copy, because set_silent() reorders the list.
  std::array<ip_address, routers_max> valid;
  std::size_t count = 0;
  for (const advertised_router& one : routers_.all())
    if (now < one.until) valid[count++] = one.address;
  if (count < 2) return;
  for (const ip_address& router : std::span(valid).first(count))
    if (const auto answers = table_.check_reachability(router, router_fresh_for, now))
      routers_.set_silent(router, !*answers);
  timers_.arm(*this, now + arp_request_interval);
}

}  // namespace wirebird::net
