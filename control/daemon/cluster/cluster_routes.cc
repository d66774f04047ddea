// What the state machine of the cluster does with one connection.
#include "control/daemon/cluster/cluster.hh"
#include "control/daemon/cluster/cluster_name.hh"
#include "control/daemon/cluster/duplicates.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace {

std::string route_url(const host_port& where) {
  return "nats-route://" + where.text() + "/";
}

/// A name that a peer has sent, short enough for a line of the log.
std::string quoted_name(std::string_view name) {
  constexpr std::size_t bytes_max = 80;
  return "\"" + std::string(name.substr(0, bytes_max)) + (name.size() > bytes_max ? "...\"" : "\"");
}

}  // namespace

protocol::route_info cluster::own_info() const {
  protocol::route_info own;
  own.server_id = settings_.server_id;
  own.server_name = settings_.server_name;
  own.version = settings_.version;
  own.proto = protocol::tracing_route_proto;
  own.go = settings_.go;
  own.host = settings_.listen.host;
  own.port = settings_.listen.port;
  if (!settings_.advertise.empty()) {
    host_port advertised = host_port::parse(settings_.advertise);
    if (advertised.port == 0) advertised = {settings_.advertise, settings_.listen.port};
    own.host = advertised.host;
    own.port = advertised.port;
    own.ip = route_url(advertised);
  }
  own.headers = true;
  // See `audience` in system/server_text.hh. The next STATSZ event withdraws a wrong claim.
  own.jetstream = settings_.server_name.ends_with(protocol::broker_name_suffix);
  own.auth_required = settings_.auth_required;
  own.tls_required = own.tls_verify = settings_.has_tls;
  own.max_payload = settings_.max_payload;
  own.cluster = settings_.name;
  own.cluster_dynamic = settings_.is_dynamic;
  if (!settings_.no_advertise) {
    own.connect_urls = settings_.client_urls;
    own.ws_connect_urls = settings_.websocket_urls;
  }
  own.ldm = is_leaving_;
  own.import_rules = {settings_.import_allow, settings_.import_deny};
  own.export_rules = {settings_.export_allow, settings_.export_deny};
  // Without these, a newer peer withdraws the interest of its clients with that of a leaf node.
  own.lnoc = own.lnocu = own.ln = true;
  own.gateway_url = settings_.gateway_url;
  own.leafnode_urls = settings_.leafnode_urls;
  own.wirebird = settings_.wirebird;
  own.role = settings_.role;
  return own;
}

protocol::route_connect cluster::own_connect() const {
  protocol::route_connect own;
  own.tls_required = settings_.has_tls;
  own.headers = true;
  own.name = settings_.server_id;
  own.cluster = settings_.name;
  own.cluster_dynamic = has_drawn_name_;
  own.lnoc = own.lnocu = own.ln = true;
  return own;
}

host_port cluster::dial_address(const route& one) {
  if (const host_port advertised = host_port::parse(one.peer->ip); advertised.port != 0)
    return advertised;
  return one.dial != 0 ? one.remote : host_port{one.remote.host, one.peer->port};
}

void cluster::announce_self() {
  protocol::route_info first = own_info();
  first.nonce = nonce_;
  orders_.set_info(first);
}

// Clients keep what an earlier control has told them until all peers are known again.
void cluster::tell_clients() {
  if (!is_following_) return;
  if (settings_.no_advertise)
    orders_.set_client_urls(settings_.name, {}, {});
  else
    orders_.set_client_urls(settings_.name, {settings_.client_urls, urls_.all()},
                            {settings_.websocket_urls, websocket_urls_.all()});
}

cluster::routes_map::iterator cluster::find_registered(std::string_view peer) {
  return std::ranges::find_if(routes_, [peer](const auto& entry) {
    const route& one = entry.second;
    return one.now == route::state::registered && one.peer != nullptr &&
           one.peer->server_id == peer;
  });
}

void cluster::close(std::uint64_t id, route& one, std::string_view error, std::string_view reason) {
  one.now = route::state::closing;
  orders_.close_route(id, error, reason);
}

void cluster::warn(const route& one, const std::string& text, instant now) {
  // The port of a peer that dials differs at every attempt.
  const std::string peer = one.dial == 0 ? "from " + one.remote.host : "to " + one.remote.text();
  if (const auto line = warnings_.admit("Route " + peer + " " + text, now.time_since_epoch()))
    orders_.log(*line);
}

void cluster::warn_of_peer(const route& one, instant now) {
  if (one.peer->server_name == settings_.server_name)
    warn(one, "may be refused: another server has our name: " + quoted_name(settings_.server_name),
         now);
  if (!one.peer->gateway_url.empty() && settings_.gateway_url.empty())
    warn(one, "loses messages: " + gateway_warning(), now);
}

std::string cluster::gateway_warning() const {
  const auto found = std::ranges::find_if(routes_, [](const auto& entry) {
    const route& one = entry.second;
    return one.now == route::state::registered && one.peer != nullptr &&
           !one.peer->gateway_url.empty();
  });
  if (found == routes_.end() || !settings_.gateway_url.empty()) return {};
  return "server " + quoted_name(found->second.peer->server_name) +
         " has gateways, but this server has no gateway block. Messages and replies from clients "
         "of "
         "this server do not reach other clusters, although requests from there arrive here";
}

bool cluster::accept_name(std::uint64_t id, route& one, std::string_view name, bool is_drawn,
                          bool is_connect, instant now) {
  constexpr std::string_view reason = "Cluster Name Conflict";
  if (name.empty() && !is_connect) return true;
  switch (compare_names(settings_.name, settings_.is_dynamic, name, is_drawn)) {
    case name_verdict::same: return true;
    case name_verdict::reject:
      warn(one,
           "is refused: cluster name " + quoted_name(name) + " does not match " +
               quoted_name(settings_.name) +
               (is_drawn ? "; the other server takes ours and dials again" : ""),
           now);
      close(id, one,
            is_connect ? "Rejecting connection, cluster name \"" + std::string(name) +
                             "\" does not match \"" + settings_.name + "\""
                       : "",
            reason);
      return false;
    case name_verdict::adopt: break;
  }
  adopt_name(id, name, is_drawn, now);
  return true;
}

void cluster::adopt_name(std::uint64_t from, std::string_view name, bool is_drawn, instant now) {
  orders_.log("cluster name is now " + std::string(name));
  settings_.name = name;
  settings_.is_dynamic = is_drawn;
  announce_self();
  tell_clients();
  // The other peers have our old name and must hear the new one: they connect again.
  for (auto& [id, each] : routes_) {
    if (id == from || each.now == route::state::closing) continue;
    if (each.now == route::state::registered && each.peer != nullptr) lose(each, now);
    close(id, each, "", "Cluster Name Conflict");
  }
}

void cluster::on_first_info(std::uint64_t id, route& one, instant now) {
  const protocol::route_info& peer = *one.peer;
  if (one.dial != 0) plan_.on_identified(one.dial, peer.server_id);
  if (one.now == route::state::registered) {  // wirebird repeats what an earlier control decided
    if (!peer.cluster.empty() && peer.cluster != settings_.name && settings_.is_dynamic) {
      settings_.name = peer.cluster;
      settings_.is_dynamic = peer.cluster_dynamic;
      announce_self();
    }
    welcome(one);
    return;
  }
  // A newer server opens a second connection for one account. Without it, that account's messages
  // come through the first one.
  if (peer.server_id.empty() || !peer.gateway.empty() || !peer.route_account.empty()) {
    if (peer.server_id.empty()) warn(one, "is refused: the other server has no id", now);
    if (!peer.gateway.empty()) warn(one, "is refused: the other end is a gateway", now);
    close(id, one, "", "Protocol Violation");
    return;
  }
  if (!accept_name(id, one, peer.cluster, peer.cluster_dynamic, false, now)) return;
  if (peer.server_id == settings_.server_id) {
    close(id, one, "", "Duplicate Route");
  } else if (one.dial == 0 && peer.server_name == settings_.server_name) {
    warn(one, "is refused: another server has our name: " + quoted_name(peer.server_name), now);
    one.now = route::state::namesake;
    one.since = now;
    if (peer.route_pool_size <= 0) close(id, one, "", "Duplicate Server Name");
  } else if (const auto old = find_registered(peer.server_id); old != routes_.end()) {
    on_duplicate(id, one, old, now);
  } else {
    register_peer(id, one, now);
  }
}

void cluster::on_duplicate(std::uint64_t id, route& one, routes_map::iterator old, instant now) {
  const duplicate_facts facts{.own_id = settings_.server_id,
                              .peer_id = one.peer->server_id,
                              .is_wirebird = !one.peer->wirebird.empty(),
                              .is_own_dial = one.dial != 0,
                              .age = now - old->second.since};
  switch (judge_duplicate(facts)) {
    case duplicate_verdict::keep_old: close(id, one, "", "Duplicate Route"); break;
    case duplicate_verdict::wait:
      one.now = route::state::spare;
      one.since = now;
      one.is_twin = facts.age <= same_time;
  }
}

void cluster::settle_duplicates(instant now) {
  for (auto& [id, one] : routes_) {
    if (one.now != route::state::spare || now < one.since + duplicate_wait) continue;
    if (one.is_twin)
      close(id, one, "", "Duplicate Route");
    else
      replace(find_registered(one.peer->server_id), id, one, now);
  }
}

void cluster::close_namesakes(instant now) {
  for (auto& [id, one] : routes_)
    if (one.now == route::state::namesake && now >= one.since + namesake_wait)
      close(id, one, "", "Duplicate Server Name");
}

void cluster::replace(routes_map::iterator old, std::uint64_t id, route& one, instant now) {
  if (old != routes_.end()) close(old->first, old->second, "", "Duplicate Route");
  register_peer(id, one, now);
}

void cluster::register_peer(std::uint64_t id, route& one, instant now) {
  one.now = route::state::registered;
  one.since = now;
  one.is_on_trial = one.dial != 0 && one.peer->auth_required;
  orders_.register_route(id, *one.peer, one.connect ? &*one.connect : nullptr);
  if (is_leaving_) orders_.send_info(id, own_info(), false);
  warn_of_peer(one, now);
  welcome(one);
  tell_others(id, one);
}

void cluster::welcome(const route& one) {
  // What the peer advertises may differ from the address of the connection.
  plan_.on_connected(one.peer->server_id, dial_address(one));
  plan_.on_connected(one.peer->server_id,
                     one.dial != 0 ? one.remote : host_port{one.remote.host, one.peer->port});
  if (!one.is_on_trial) add_urls(one);
}

void cluster::add_urls(const route& one) {
  if (settings_.no_advertise) return;
  const protocol::route_info& peer = *one.peer;
  const bool has_changed = urls_.add(peer.server_id, peer.connect_urls);
  if (websocket_urls_.add(peer.server_id, peer.ws_connect_urls) || has_changed) tell_clients();
}

void cluster::remove_urls(const std::string& peer) {
  const bool has_changed = urls_.remove(peer);
  if (websocket_urls_.remove(peer) || has_changed) tell_clients();
}

void cluster::end_trials(instant now) {
  for (auto& [id, one] : routes_) {
    if (!one.is_on_trial || now < one.since + trial) continue;
    one.is_on_trial = false;
    if (one.now == route::state::registered && !one.is_leaving) add_urls(one);
  }
}

void cluster::lose(const route& one, instant now) {
  const protocol::route_info& peer = *one.peer;
  // A peer that refuses our login says so after the route is registered, and would do so again.
  const bool has_lasted = now - one.since >= trial;
  plan_.on_lost(peer.server_id, dial_address(one), peer.auth_required, one.dial != 0 && has_lasted,
                one.is_leaving, now);
  remove_urls(peer.server_id);
}

void cluster::tell_others(std::uint64_t id, const route& newcomer) {
  if (dial_address(newcomer).port == 0) return;  // it has sent no INFO
  protocol::route_info gossip = *newcomer.peer;
  if (gossip.ip.empty()) gossip.ip = route_url(dial_address(newcomer));
  for (const auto& [other, one] : routes_)
    if (other != id && one.now == route::state::registered) orders_.send_info(other, gossip, true);
}

void cluster::remind(instant now) {
  if (now < next_reminder_) return;
  std::vector<routes_map::const_iterator> stable;
  for (auto each = routes_.cbegin(); each != routes_.cend(); ++each)
    if (each->second.now == route::state::registered && !each->second.is_leaving)
      stable.push_back(each);
  next_reminder_ =
      now + std::max<duration>(reminder_round / (stable.size() + 1), std::chrono::seconds(1));
  if (stable.empty()) return;
  const auto next =
      std::ranges::upper_bound(stable, reminded_, {}, [](const auto& each) { return each->first; });
  const auto& [id, one] = next == stable.end() ? *stable.front() : **next;
  reminded_ = id;
  if (one.peer != nullptr) tell_others(id, one);
}

}  // namespace wirebird::control
