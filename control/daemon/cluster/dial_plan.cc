#include "control/daemon/cluster/dial_plan.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace {

bool is_loopback_address(const host_port& where) {
  return where.host.starts_with("127.") || where.host == "::1";
}

}  // namespace

bool dial_plan::is_idle(const target& one) const {
  if (one.peer.empty() || may_be_balanced(one)) return false;
  return one.peer == own_id_ || connected_.contains(one.peer);
}

bool dial_plan::may_be_balanced(const target& one) const {
  return one.peer == own_id_ && is_lasting(one) && !one.is_own_listener;
}

duration dial_plan::random_up_to(duration most) {
  return duration(std::uniform_int_distribution<duration::rep>(0, most.count())(random_));
}

duration dial_plan::pause(std::uint64_t failures) {
  duration length = pause_;
  for (std::uint64_t i = 1; i < failures && length < backoff_max_; ++i) length *= 2;
  return std::max(std::min(length, backoff_max_), pause_) + random_up_to(std::min(jitter, pause_));
}

dial_plan::targets::iterator dial_plan::find(std::uint64_t dial) {
  return std::ranges::find_if(targets_,
                              [dial](const auto& entry) { return entry.second.dial == dial; });
}

dial_plan::target* dial_plan::add(const host_port& where, target made) {
  if (const auto found = targets_.find(where); found != targets_.end()) return &found->second;
  if (targets_.size() >= targets_max || where.port == 0) return nullptr;
  const auto known = connected_at_.find(where);
  if (known != connected_at_.end() && where.is_address()) made.peer = known->second;
  made.down_since = made.next;
  return &targets_.emplace(where, std::move(made)).first->second;
}

void dial_plan::configure(const cluster_settings& settings, instant now) {
  own_id_ = settings.server_id;
  listen_ = settings.listen;
  connect_retries_ = settings.connect_retries;
  connect_reports_ = std::max<std::uint64_t>(settings.connect_reports, 1);
  reconnect_reports_ = std::max<std::uint64_t>(settings.reconnect_reports, 1);
  backoff_max_ = settings.backoff_max;
  needs_login_ = settings.auth_required;
  const std::set<host_port> routes(settings.routes.begin(), settings.routes.end());
  std::erase_if(targets_, [&](const auto& entry) {
    const auto& [where, one] = entry;
    const host_port written{one.name.empty() ? where.host : one.name, where.port};
    return one.from == origin::configured && !routes.contains(written);
  });
  for (std::size_t i = 0; i < settings.routes.size(); ++i) {
    const auto number = static_cast<std::uint32_t>(i + 1);
    target* const one = add(settings.routes[i], {.next = now});
    if (one == nullptr) continue;
    one->from = origin::configured;
    one->configured_route = number;
    for (auto& [where, child] : targets_)
      if (child.name == settings.routes[i].host && where.port == settings.routes[i].port)
        child.configured_route = number;
  }
  on_found(std::set(found_), now);
}

void dial_plan::on_found(const std::set<host_port>& routes, instant now) {
  const auto is_found = [](const std::set<host_port>& in, const host_port& where,
                           const target& one) {
    return in.contains({one.name.empty() ? where.host : one.name, where.port});
  };
  std::erase_if(targets_, [&](const auto& entry) {
    const auto& [where, one] = entry;
    return one.from != origin::configured && is_found(found_, where, one) &&
           !is_found(routes, where, one);
  });
  for (const host_port& each : routes) {
    target* const one =
        add(each, {.from = origin::found, .needs_login = needs_login_, .next = now});
    if (one == nullptr || one->from == origin::configured) continue;
    one->from = origin::found;
    one->expires = instant::max();
  }
  found_ = routes;
}

void dial_plan::on_announced(const std::string& peer, const host_port& where, bool needs_login,
                             instant now) {
  if (peer == own_id_ || connected_.contains(peer)) return;
  target* const one = add(where, {.from = origin::announced,
                                  .needs_login = needs_login,
                                  .tries_left = connect_retries_,
                                  .next = now,
                                  .peer = peer});
  if (one == nullptr || one->is_busy) return;
  one->peer = peer;
  one->next = std::min(one->next, now);
}

void dial_plan::on_identified(std::uint64_t dial, const std::string& peer) {
  const auto found = find(dial);
  if (found == targets_.end()) return;
  auto& [where, one] = *found;
  one.peer = peer;
  one.is_own_listener =
      where.port == listen_.port &&
      (where.host == listen_.host || (listen_.is_unspecified() && is_loopback_address(where)));
  if (peer != own_id_)
    one.self_answers = 0;
  else
    ++one.self_answers;
}

void dial_plan::on_connected(const std::string& peer, const host_port& where) {
  connected_.insert(peer);
  connected_at_[where] = peer;
  for (auto each = targets_.begin(); each != targets_.end();) {
    auto& [address, one] = *each;
    // A configured name stands for several servers.
    if (address == where && (!is_lasting(one) || address.is_address())) one.peer = peer;
    if (one.peer == peer) {
      one.is_busy = false;
      one.failures = 0;
      one.was_connected = true;
    }
    const bool is_done = one.peer == peer && !is_lasting(one);
    each = is_done ? targets_.erase(each) : std::next(each);
  }
}

void dial_plan::on_lost(const std::string& peer, const host_port& where, bool needs_login,
                        bool is_first, bool is_leaving, instant now) {
  connected_.erase(peer);
  std::erase_if(connected_at_, [&peer](const auto& entry) { return entry.second == peer; });
  bool is_configured = false;
  for (auto& [address, one] : targets_) {
    if (one.peer != peer) continue;
    is_configured = true;
    one.down_since = now;
    one.next = now + pause(1);
    // The name of the host may lead to another address by now.
    if (const auto name = targets_.find({one.name, address.port}); name != targets_.end())
      name->second.next = std::min(name->second.next, now);
  }
  if (is_configured || is_leaving) return;
  const duration wait = is_first ? duration{} : patience;
  add(where, {.from = origin::lost,
              .needs_login = needs_login,
              .was_connected = true,
              .next = now + wait + random_up_to(jitter),
              .expires = now + lost_time,
              .peer = peer});
}

dial_plan::targets::iterator dial_plan::retry(targets::iterator which, instant now) {
  target& one = which->second;
  one.is_busy = false;
  ++one.failures;
  const bool is_over = (one.from == origin::announced && one.tries_left == 0) ||
                       now >= one.expires || (!is_lasting(one) && is_idle(one));
  if (is_over) return targets_.erase(which);
  if (one.from == origin::announced) --one.tries_left;
  if (may_be_balanced(one)) {
    const bool is_quick = connected_.empty() && one.self_answers <= quick_tries_after_self;
    one.next = now + (is_quick ? pause(1) : pause_after_self);
  } else {
    one.next = now + pause(one.failures);
  }
  return std::next(which);
}

std::optional<dial_plan::report> dial_plan::report_of(const host_port& where,
                                                      const target& one) const {
  // A server that is not in the configuration may be gone for good: a line a minute.
  constexpr std::uint64_t when_lost = 60;
  const std::uint64_t every = one.from == origin::lost ? when_lost
                              : one.was_connected      ? reconnect_reports_
                                                       : connect_reports_;
  const report made{where, one.failures + 1};
  const bool is_shown =
      !is_idle(one) && !may_be_balanced(one) && (made.attempt == 1 || made.attempt % every == 0);
  return is_shown ? std::optional(made) : std::nullopt;
}

std::optional<dial_plan::report> dial_plan::on_failed(std::uint64_t dial, instant now) {
  const auto found = find(dial);
  if (found == targets_.end() || !found->second.is_busy) return std::nullopt;
  const std::optional<report> made = report_of(found->first, found->second);
  retry(found, now);
  return made;
}

void dial_plan::note_error(std::uint64_t dial, std::string_view peer, std::string_view reason) {
  for (auto& [where, one] : targets_)
    if ((dial != 0 && one.dial == dial) || (!peer.empty() && one.peer == peer)) one.error = reason;
}

std::optional<dial_plan::report> dial_plan::on_resolved(const std::string& host,
                                                        const std::vector<std::string>& addresses,
                                                        instant now) {
  std::optional<report> failure;
  std::vector<host_port> names;
  for (const auto& [where, one] : targets_)
    if (where.host == host && one.is_busy) names.push_back(where);
  for (const host_port& name : names) {
    const target looked_up = targets_.at(name);
    // A name without addresses is a fault of the lookup: the servers are still there.
    if (is_lasting(looked_up) && !addresses.empty())
      std::erase_if(targets_, [&](const auto& entry) {
        return entry.second.name == host && entry.first.port == name.port &&
               !entry.second.is_busy &&
               std::ranges::find(addresses, entry.first.host) == addresses.end();
      });
    bool are_idle = !addresses.empty();
    for (const std::string& address : addresses) {
      target made{.from = looked_up.from,
                  .configured_route = looked_up.configured_route,
                  .needs_login = looked_up.needs_login,
                  .next = now,
                  .name = host};
      if (made.from == origin::lost) made.from = origin::announced;
      target* const one = add({address, name.port}, std::move(made));
      are_idle = are_idle && one != nullptr && (is_idle(*one) || may_be_balanced(*one));
      if (one == nullptr || !is_lasting(looked_up)) continue;
      if (one->from == origin::configured && looked_up.from == origin::found) continue;
      one->from = looked_up.from;
      one->configured_route = looked_up.configured_route;
      one->name = host;
    }
    const auto at = targets_.find(name);
    if (at == targets_.end()) continue;
    at->second.is_resolved = !addresses.empty();
    at->second.error = addresses.empty() ? "cannot look up the host" : "";
    if (!addresses.empty()) at->second.addresses = addresses;
    if (addresses.empty()) failure = report_of(at->first, at->second);
    if (is_lasting(looked_up) && !addresses.empty()) at->second.failures = 0;
    retry(at, now);
    if (are_idle && is_lasting(looked_up)) at->second.next = now + lookup_interval;
  }
  return failure;
}

dial_plan::due dial_plan::take_due(instant now) {
  due found;
  for (auto& [where, one] : targets_) {
    if (one.is_busy || one.next > now || is_idle(one)) continue;
    one.is_busy = true;
    if (!where.is_address()) {
      found.lookups[where.host] |= one.from == origin::configured;
      continue;
    }
    if (may_be_balanced(one)) {  // the outcome of this attempt is open
      one.peer.clear();
      one.failures = 0;
    }
    one.dial = ++last_dial_;
    found.dials.push_back({one.dial, where, one.configured_route, one.needs_login, one.name});
  }
  return found;
}

dial_plan::due dial_plan::take_one(instant now, std::uint64_t dial, bool is_ordered) {
  due found;
  auto best = targets_.end();
  std::pair<instant, std::uint64_t> best_rank;
  for (auto each = targets_.begin(); each != targets_.end(); ++each) {
    auto& [where, one] = *each;
    if (one.is_busy || one.next > now) continue;
    if (!where.is_address()) {
      one.is_busy = true;
      found.lookups[where.host] |= one.from == origin::configured;
      continue;
    }
    // The number of a URL from gossip is 0, and so wraps to the last place.
    const std::pair<instant, std::uint64_t> rank(
        one.next, is_ordered ? one.configured_route - 1U : random_());
    if (best != targets_.end() && rank >= best_rank) continue;
    best = each;
    best_rank = rank;
  }
  if (best == targets_.end()) return found;
  target& chosen = best->second;
  chosen.is_busy = true;
  chosen.dial = dial;
  found.dials.push_back({dial, best->first, chosen.configured_route, false, chosen.name});
  return found;
}

void dial_plan::on_ended(std::uint64_t dial, instant now) {
  for (auto& [where, one] : targets_) {
    one.failures = 0;
    one.was_connected = true;
    if (one.dial != dial || !one.is_busy) continue;
    one.is_busy = false;
    one.next = now + pause(1);
  }
}

instant dial_plan::next_time() const {
  instant next = instant::max();
  for (const auto& [where, one] : targets_)
    if (!one.is_busy && !is_idle(one)) next = std::min(next, one.next);
  return next;
}

std::uint64_t dial_plan::fewest_failures() const {
  std::uint64_t fewest = UINT64_MAX;
  for (const auto& [where, one] : targets_) {
    const auto is_its_address = [&host = where.host](const auto& other) {
      return other.second.name == host;
    };
    if (where.is_address() || std::ranges::none_of(targets_, is_its_address))
      fewest = std::min(fewest, one.failures);
  }
  return fewest;
}

bool dial_plan::reaches_all() const {
  return !targets_.empty() && std::ranges::all_of(targets_, [this](const auto& entry) {
    const target& one = entry.second;
    return one.is_resolved || one.peer == own_id_ || connected_.contains(one.peer);
  });
}

link_state dial_plan::state_of(const host_port& route) const {
  using enum link_state::condition;
  link_state made{.kind = "route", .name = route.text()};
  const auto written = targets_.find(route);
  if (written == targets_.end()) {
    made.state = down;
    made.error = route.port == 0 ? "its port is missing" : "there are too many routes";
    return made;
  }
  std::vector<host_port> addresses{route};
  for (const std::string& each : written->second.addresses) addresses.push_back({each, route.port});
  made.down_since = written->second.down_since;
  bool leads_here = false;
  bool lacks_other_host = false;
  for (const host_port& where : addresses) {
    const auto found = targets_.find(where);
    if (found == targets_.end()) continue;
    const target& one = found->second;
    if (connected_.contains(one.peer))
      return {.kind = made.kind,
              .name = made.name,
              .state = up,
              .was_connected = true,
              .peer_id = one.peer};
    if (one.peer == own_id_ || (one.peer.empty() && one.self_answers > 0)) {
      leads_here = true;
      continue;
    }
    if (one.error.empty() && !one.was_connected) continue;
    lacks_other_host = lacks_other_host || !is_loopback_address(where);
    made.state = down;
    if (made.was_connected && !one.was_connected) continue;
    made.error = one.error;
    made.peer_id = one.peer;
    made.was_connected = one.was_connected;
    if (one.was_connected) made.down_since = one.down_since;
  }
  // The name of a whole cluster has this server's address too, and `localhost` has one for IPv6.
  if (leads_here && (!lacks_other_host || !connected_.empty()))
    return {.kind = made.kind, .name = made.name, .state = self};
  return made;
}

bool dial_plan::is_configured(const host_port& address) const {
  const auto found = targets_.find(address);
  return found != targets_.end() && found->second.from == origin::configured;
}

}  // namespace wirebird::control
