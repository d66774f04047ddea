#include "control/daemon/cluster/cluster.hh"

#include "control/daemon/cluster/duplicates.hh"

#include <algorithm>
#include <random>
#include <utility>

namespace wirebird::control {

namespace {

/// As in nats-server: 15 characters of base64url.
std::string draw_nonce(std::uint64_t seed) {
  constexpr std::string_view letters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  constexpr std::size_t length = 15;
  std::mt19937_64 random(seed);
  std::string nonce(length, ' ');
  for (char& each : nonce) each = letters[random() % letters.size()];
  return nonce;
}

}  // namespace

cluster::cluster(cluster_actions& orders, cluster_settings settings, std::uint64_t seed,
                 std::uint64_t first_dial)
    : orders_(orders),
      settings_(std::move(settings)),
      plan_(seed, first_dial),
      nonce_(draw_nonce(seed)),
      has_drawn_name_(settings_.is_dynamic) {}

void cluster::start(instant now) {
  plan_.configure(settings_, now);
  name_missing_ports();
  announce_self();
}

void cluster::name_missing_ports() {
  for (const host_port& each : settings_.routes)
    if (each.port == 0) orders_.log("route " + each.host + " is not dialled: its port is missing");
}

void cluster::configure(cluster_settings settings, instant now) {
  has_drawn_name_ = settings.is_dynamic;
  if (settings.is_dynamic) {  // the name may have come from another server since
    settings.name = settings_.name;
    settings.is_dynamic = settings_.is_dynamic;
  }
  settings_ = std::move(settings);
  plan_.configure(settings_, now);
  name_missing_ports();
  close_removed(now);
  announce_self();
  const protocol::route_info own = own_info();
  for (const auto& [id, one] : routes_)
    if (one.now == route::state::registered) orders_.send_info(id, own, false);
  tell_clients();
}

void cluster::close_removed(instant now) {
  for (auto& [id, one] : routes_) {
    const bool stays = !one.is_configured || plan_.is_configured(one.remote);
    if (stays || one.now == route::state::closing) continue;
    one.is_leaving = true;  // so it is not dialled again
    if (one.now == route::state::registered && one.peer != nullptr) lose(one, now);
    close(id, one, "", "Route Removed");
  }
}

void cluster::on_opened(std::uint64_t id, std::uint64_t dial, const host_port& remote,
                        bool is_registered, bool is_configured, instant now) {
  route& one = routes_[id];
  one.dial = dial;
  one.remote = remote;
  one.since = now;
  if (is_registered) one.now = route::state::registered;
  one.is_configured = is_configured;
}

void cluster::on_connect(std::uint64_t id, protocol::route_connect connect, instant now) {
  const auto found = routes_.find(id);
  if (found == routes_.end() || found->second.now == route::state::closing) return;
  route& one = found->second;
  if (!connect.lang.empty()) {
    warn(one, "is refused: a client has connected to the port for routes", now);
    close(id, one, "attempted to connect to route port", "Incorrect Port");
  } else if (!connect.gateway.empty()) {
    warn(one, "is refused: a gateway has connected to the port for routes", now);
    close(id, one,
          "Rejecting connection from gateway \"" + connect.gateway + "\" on the Route port",
          "Wrong Gateway");
  } else if (!connect.account.empty()) {
    warn(one, "is refused: its CONNECT asks for an account, as only clients do", now);
    close(id, one, "Authorization Violation", "Authentication Failure");
  } else if (one.now == route::state::registered ||
             accept_name(id, one, connect.cluster, connect.cluster_dynamic, true, now)) {
    one.connect = std::move(connect);
  }
}

void cluster::on_info(std::uint64_t id, protocol::route_info info, instant now) {
  const auto found = routes_.find(id);
  if (found == routes_.end() || found->second.now == route::state::closing) return;
  route& one = found->second;
  if (one.peer == nullptr) {
    one.peer = std::make_shared<const protocol::route_info>(std::move(info));
    on_first_info(id, one, now);
  } else if (info.server_id == one.peer->server_id) {
    on_peers_news(one, info);
  } else {
    on_gossip(std::move(info), now);
  }
}

void cluster::on_malformed(std::uint64_t id, std::string_view verb, instant now) {
  // The state of the route stays, so that on_closed() treats a registered peer as lost.
  if (const auto found = routes_.find(id); found != routes_.end())
    warn(found->second, "is closed: its " + std::string(verb) + " is malformed", now);
  orders_.close_route(id, "", "Protocol Violation");
}

void cluster::on_gossip(protocol::route_info info, instant now) {
  const bool is_ours = info.cluster.empty() || info.cluster == settings_.name;
  if (!is_ours || info.server_id.empty()) return;
  host_port where = host_port::parse(info.ip);
  if (where.port == 0) where = {info.host, info.port};
  if (where.port == 0 || where.is_unspecified()) return;
  plan_.on_announced(info.server_id, where, info.auth_required, now);
}

void cluster::on_peers_news(route& one, const protocol::route_info& info) {
  protocol::route_info changed = *one.peer;
  changed.import_rules = info.import_rules;
  changed.export_rules = info.export_rules;
  changed.leafnode_urls = info.leafnode_urls;
  changed.gateway_url = info.gateway_url;
  one.peer = std::make_shared<const protocol::route_info>(std::move(changed));
  if (!info.ldm || one.is_leaving) return;
  one.is_leaving = true;
  remove_urls(info.server_id);
}

void cluster::on_closed(std::uint64_t id, instant now, std::string_view reason) {
  const auto found = routes_.find(id);
  if (found == routes_.end()) return;
  const route gone = std::move(found->second);
  routes_.erase(found);
  plan_.note_error(gone.dial, gone.peer ? std::string_view(gone.peer->server_id) : "", reason);
  if (gone.now != route::state::registered || gone.peer == nullptr) {
    if (gone.dial == 0) return;
    const auto failure = plan_.on_failed(gone.dial, now);
    if (failure && gone.now == route::state::waiting)
      orders_.log("route " + failure->where.text() + " ended before the other server's INFO came");
    return;
  }
  const std::string& peer = gone.peer->server_id;
  const auto spare = std::ranges::find_if(routes_, [&peer](const auto& entry) {
    return entry.second.now == route::state::spare && entry.second.peer->server_id == peer;
  });
  if (spare != routes_.end()) {
    register_peer(spare->first, spare->second, now);
    return;
  }
  lose(gone, now);
}

void cluster::on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) {
  plan_.note_error(dial, "", reason);
  if (const auto failure = plan_.on_failed(dial, now))
    orders_.log("cannot connect to route " + failure->where.text() + " (attempt " +
                std::to_string(failure->attempt) + "): " + std::string(reason));
}

void cluster::on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                          instant now) {
  if (const auto failure = plan_.on_resolved(host, addresses, now))
    orders_.log("cannot look up the host of route " + failure->where.text() + " (attempt " +
                std::to_string(failure->attempt) + ")");
}

void cluster::on_state_end(instant now) {
  is_following_ = true;
  // Earlier orders may be lost.
  announce_self();
  tell_clients();
  next_reminder_ = now + reminder_round;
}

void cluster::on_leaving() {
  is_leaving_ = true;
  announce_self();
  const protocol::route_info own = own_info();
  for (const auto& [id, one] : routes_)
    if (one.now == route::state::registered) orders_.send_info(id, own, false);
}

void cluster::on_time(instant now) {
  settle_duplicates(now);
  close_namesakes(now);
  end_trials(now);
  if (!is_following_ || is_leaving_) return;
  remind(now);
  dial_plan::due due = plan_.take_due(now);
  for (const auto& [host, is_configured] : due.lookups) orders_.resolve(host, is_configured);
  for (const dial_plan::due_dial& each : due.dials)
    orders_.dial({.dial = each.dial,
                  .address = each.address,
                  .configured_route = each.configured_route,
                  .needs_login = each.needs_login,
                  .connect = own_connect(),
                  .name = each.name});
}

instant cluster::next_time() const {
  instant next = instant::max();
  if (is_following_ && !is_leaving_) next = std::min(plan_.next_time(), next_reminder_);
  for (const auto& [id, one] : routes_) {
    if (one.now == route::state::spare) next = std::min(next, one.since + duplicate_wait);
    if (one.now == route::state::namesake) next = std::min(next, one.since + namesake_wait);
    if (one.is_on_trial) next = std::min(next, one.since + trial);
  }
  return next;
}

cluster_view cluster::view() const {
  cluster_view made{.is_on = true,
                    .name = settings_.name,
                    .host = settings_.listen.host,
                    .port = settings_.listen.port,
                    .import_rules = {settings_.import_allow, settings_.import_deny},
                    .export_rules = {settings_.export_allow, settings_.export_deny}};
  if (std::string text = gateway_warning(); !text.empty()) made.warnings.push_back(std::move(text));
  for (const host_port& each : settings_.routes) made.urls.push_back(each.text());
  for (const host_port& each : settings_.routes) made.dialled.push_back(plan_.state_of(each));
  made.is_complete = plan_.reaches_all();
  const std::vector<std::string> none;
  made.client_urls = urls_.behind(is_leaving_ ? none : settings_.client_urls);
  made.websocket_urls = websocket_urls_.behind(is_leaving_ ? none : settings_.websocket_urls);
  for (const auto& [id, one] : routes_)
    if (one.now == route::state::registered && one.peer != nullptr)
      made.routes.push_back({.id = id,
                             .peer_id = one.peer->server_id,
                             .peer_name = one.peer->server_name,
                             .ip = one.remote.host,
                             .port = one.remote.port,
                             .is_own_dial = one.dial != 0,
                             .is_configured = one.is_configured,
                             .is_leaving = one.is_leaving,
                             .import_rules = one.peer->import_rules,
                             .export_rules = one.peer->export_rules,
                             .gateway_url = one.peer->gateway_url,
                             .leafnode_urls = one.peer->leafnode_urls,
                             .client_urls = one.peer->connect_urls});
  return made;
}

}  // namespace wirebird::control
