#include "dataplane/net/router_list.hh"

#include "dataplane/net/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::net {

router_list::router_list() {
  routers_.reserve(routers_max + 1);
}

void router_list::offer(const ip_address& address, int preference, duration lifetime,
                        instant now) noexcept {
  std::erase_if(routers_, [now](const advertised_router& one) { return one.until <= now; });
  advertised_router offered{address, preference, now + lifetime};
  if (const auto known = std::ranges::find(routers_, address, &advertised_router::address);
      known != routers_.end()) {
    offered.is_silent = known->is_silent;
    routers_.erase(known);
  }
  if (lifetime > duration::zero()) insert(offered);
  ++version_;
}

void router_list::set_silent(const ip_address& address, bool is_silent) noexcept {
  const auto known = std::ranges::find(routers_, address, &advertised_router::address);
  if (known == routers_.end() || known->is_silent == is_silent) return;
  advertised_router changed = *known;
  changed.is_silent = is_silent;
  routers_.erase(known);
  insert(changed);
  ++version_;
}

void router_list::insert(const advertised_router& router) noexcept {
  const auto rank = [](const advertised_router& one) {
    return std::pair(one.is_silent, -one.preference);
  };
  routers_.insert(std::ranges::lower_bound(routers_, rank(router), {}, rank), router);
  if (routers_.size() > routers_max) routers_.pop_back();
}

const advertised_router* router_list::best(instant now) const noexcept {
  for (const advertised_router& one : routers_)
    if (now < one.until) return &one;
  return nullptr;
}

}  // namespace wirebird::net
