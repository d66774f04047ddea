#include "control/daemon/cluster/gateways.hh"

#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::control {

namespace {

/// A name that a peer may have sent, short enough for an error line and without its quotes.
std::string cluster_label(std::string_view name) {
  constexpr std::size_t bytes_max = 60;
  std::string text(name.substr(0, bytes_max));
  std::ranges::replace_if(
      text, [](char letter) { return letter == '\'' || static_cast<unsigned char>(letter) < ' '; },
      '?');
  return "\"" + text + "\"";
}

std::vector<std::string> limited_urls(std::vector<std::string> urls) {
  constexpr std::size_t url_bytes_max = 200;
  std::erase_if(urls, [](const std::string& each) { return each.size() > url_bytes_max; });
  urls.resize(std::min(urls.size(), remote_dialer::learnt_urls_max));
  return urls;
}

}  // namespace

void gateways::configure(const std::string& settings, instant now) {
  server_ = cluster_settings::parse(settings);
  const gateway_settings last = std::exchange(settings_, gateway_settings::parse(settings));
  for (const auto& [cluster, urls] : last.remotes)
    if (!settings_.remotes.contains(cluster)) dialer_.remove(cluster);
  for (const auto& [cluster, urls] : settings_.remotes) plan(cluster, now);
  for (auto& [id, one] : connections_) {
    if (one.cluster.empty() || one.is_closing) continue;
    if (is_welcome(one.cluster) && (!one.is_outbound || dialer_.has(one.cluster))) continue;
    if (!is_welcome(one.cluster)) dialer_.remove(one.cluster);
    one.is_closing = true;
    actions_.close_link(id, "", "Gateway Removed");
  }
  // A cluster that was removed from the list, but still dials this server, needs its responses.
  for (const auto& [id, one] : connections_)
    if (one.is_up() && !one.is_outbound) learn(one.cluster, one.urls, now);
  announce_self();
}

bool gateways::is_welcome(const std::string& cluster) const {
  return settings_.remotes.contains(cluster) ||
         (!settings_.rejects_unknown && protocol::is_gateway_name(cluster) &&
          cluster != settings_.name);
}

bool gateways::has_connection(const std::string& cluster, bool is_outbound) const {
  return std::ranges::any_of(connections_, [&](const auto& entry) {
    const connection& one = entry.second;
    return one.is_up() && one.is_outbound == is_outbound && one.cluster == cluster;
  });
}

void gateways::plan(const std::string& cluster, instant now, bool was_connected) {
  const auto configured = settings_.remotes.find(cluster);
  const bool is_configured = configured != settings_.remotes.end();
  const bool has_room = dialer_.has(cluster) || dialer_.size() < protocol::gateways_max;
  if (!is_configured && (!is_welcome(cluster) || !has_room)) return;
  protocol::route_connect connect;
  connect.echo = false;
  connect.tls_required = settings_.has_tls;
  connect.name = server_.server_id;
  connect.gateway = settings_.name;
  remote_settings remote{.connect = protocol::to_json(connect),
                         .label = "gateway " + cluster_label(cluster),
                         .backoff_max = settings_.backoff_max,
                         .reconnect_reports = is_configured ? 1U : 60U};
  if (is_configured)
    remote.urls = configured->second;
  else if (!has_connection(cluster, false))
    remote.attempts_max =
        std::uint64_t{settings_.connect_retries} + (was_connected ? attempts_after_loss : 1);
  dialer_.configure(cluster, std::move(remote), now);
}

void gateways::learn(const std::string& cluster, const std::vector<std::string>& urls,
                     instant now) {
  if (!dialer_.has(cluster) && !urls.empty()) plan(cluster, now);
  if (!urls.empty() && !has_connection(cluster, true))
    dialer_.set_learnt_urls(cluster, limited_urls(urls), now);
}

void gateways::on_opened(const opened_link& opened, instant now) {
  connection& one = connections_[opened.id] = {.address = opened.address,
                                               .cluster = opened.remote,
                                               .is_outbound = opened.dial != 0,
                                               .is_registered = opened.is_registered};
  if (!one.is_outbound) return;
  if (!is_following_) plan(one.cluster, now);  // an earlier control may have dialled it by gossip
  if (dialer_.on_opened(opened)) return;
  one.is_closing = true;
  actions_.close_link(opened.id, "", "Duplicate Gateway");
}

void gateways::on_connect(std::uint64_t id, std::string_view json, instant now) {
  connection& one = connections_.at(id);
  protocol::route_connect connect;
  if (one.is_closing || one.is_outbound) return;
  if (!protocol::read_connect(json, connect) || connect.gateway.empty())
    return refuse(id, one, "attempted to connect to gateway port", "Wrong Port", now);
  if (!is_welcome(connect.gateway))
    return refuse(id, one, "Connection to gateway " + cluster_label(connect.gateway) + " rejected",
                  "Wrong Gateway", now);
  one.cluster = connect.gateway;
}

void gateways::on_info(std::uint64_t id, std::string_view json, instant now) {
  connection& one = connections_.at(id);
  protocol::gateway_info info;
  if (one.is_closing) return;
  if (!protocol::read_info(json, info))
    return refuse(id, one, "malformed INFO", "Protocol Violation", now);
  info.gateway_urls = with_sender_address(std::move(info.gateway_urls), one.address.host);
  if (one.peer_id.empty()) return on_first_info(id, one, info, now);
  if (info.gateway_cmd == protocol::gateway_info::gossip) {
    learn(info.gateway, info.gateway_urls, now);
  } else if (info.gateway_cmd == 0 && info.gateway == one.cluster && !info.gateway_urls.empty()) {
    one.urls = limited_urls(std::move(info.gateway_urls));
    if (one.is_outbound) dialer_.set_learnt_urls(one.cluster, one.urls, now);
  }
}

bool gateways::accepts(std::uint64_t id, connection& one, const protocol::gateway_info& info,
                       instant now) {
  const auto own = [this] { return "Connection from " + cluster_label(settings_.name); };
  if (info.gateway.empty() || info.server_id.empty())
    refuse(id, one, own() + " rejected, this is no port for gateways", "Wrong Port", now);
  else if (info.gateway != one.cluster)
    refuse(id, one,
           own() + " rejected, wanted to connect to " + cluster_label(one.cluster) + ", this is " +
               cluster_label(info.gateway),
           "Wrong Gateway", now);
  else if (!info.gateway_iom || !info.gateway_nrp)
    refuse(id, one, "gateways need interest-only mode, which nats-server has from 2.9.0 on",
           "Protocol Violation", now);
  return !one.is_closing;
}

void gateways::on_first_info(std::uint64_t id, connection& one, const protocol::gateway_info& info,
                             instant now) {
  if (!accepts(id, one, info, now)) return;
  one.peer_id = info.server_id.substr(0, protocol::plane::reason_bytes_max);
  one.urls = limited_urls(info.gateway_urls);
  if (!std::exchange(one.is_registered, true))
    actions_.register_link({.route = id,
                            .peer_id = one.peer_id,
                            .peer_name = one.cluster,
                            .has_headers = info.headers});
  if (!one.is_outbound) {
    plan(one.cluster, now);
    learn(one.cluster, one.urls, now);
    gossip_all(id, one.cluster);
    return;
  }
  dialer_.on_established(id);
  if (!one.urls.empty()) dialer_.set_learnt_urls(one.cluster, one.urls, now);
  for (const auto& [route, address] : routes_) gossip(route, one);
  for (const auto& [other, to] : connections_)
    if (to.is_up() && !to.is_outbound && to.cluster != one.cluster) gossip(other, one);
}

void gateways::refuse(std::uint64_t id, connection& one, const std::string& why,
                      std::string_view reason, instant now) {
  // The port of a peer that dials differs at every attempt.
  const std::string peer =
      one.is_outbound ? "to " + one.address.text() : "from " + one.address.host;
  if (const auto line =
          warnings_.admit("Gateway " + peer + " is closed: " + why, now.time_since_epoch()))
    actions_.log(*line);
  one.is_closing = true;
  actions_.close_link(id, why, reason);
}

void gateways::on_closed(std::uint64_t id, std::string_view reason, instant now) {
  const connection gone = std::move(connections_.extract(id).mapped());
  if (gone.is_registered && dialer_.has(gone.cluster)) plan(gone.cluster, now, true);
  dialer_.on_closed(id, reason, now);
}

void gateways::on_state_end(instant) {
  is_following_ = true;
  actions_.set_info(protocol::link_kind::gateway, info_);
}

void gateways::on_routes(const cluster_view& cluster, instant) {
  const auto known = std::exchange(routes_, {});
  neighbour_urls_.clear();
  for (const cluster_view::route& each : cluster.routes) {
    if (each.gateway_url.empty()) continue;
    routes_[each.id] = each.ip;
    if (!each.is_leaving) neighbour_urls_.insert(each.gateway_url);
    if (!known.contains(each.id)) gossip_all(each.id, "");
  }
  announce_self();
}

void gateways::on_route_info(std::uint64_t route, std::string_view json, instant now) {
  protocol::gateway_info info;
  if (!protocol::read_info(json, info) || info.gateway_cmd != protocol::gateway_info::gossip)
    return;
  if (const auto sender = routes_.find(route); sender != routes_.end())
    info.gateway_urls = with_sender_address(std::move(info.gateway_urls), sender->second);
  learn(info.gateway, info.gateway_urls, now);
}

void gateways::announce_self() {
  const host_port listener = host_port::parse(settings_.url);
  protocol::gateway_info own;
  own.server_id = server_.server_id;
  own.server_name = server_.server_name;
  own.version = server_.version;
  own.proto = protocol::tracing_route_proto;
  own.host = listener.host;
  own.port = listener.port;
  own.headers = own.gateway_nrp = own.gateway_iom = true;
  own.auth_required = settings_.auth_required;
  own.tls_required = own.tls_verify = settings_.has_tls;
  own.max_payload = server_.max_payload;
  own.gateway = settings_.name;
  own.gateway_url = settings_.url;
  own.gateway_urls = {settings_.url};
  for (const std::string& each : neighbour_urls_)
    if (each != settings_.url) own.gateway_urls.push_back(each);
  own.gateway_urls = limited_urls(std::move(own.gateway_urls));
  own.wirebird = server_.wirebird;
  own.role = server_.role;
  if (std::string json = protocol::to_json(own); std::exchange(info_, json) == json) return;
  actions_.set_info(protocol::link_kind::gateway, info_);
  for (const auto& [id, one] : connections_)
    if (one.is_up() && !one.is_outbound) actions_.send_lines(id, protocol::info_line(own));
}

void gateways::gossip(std::uint64_t to, const connection& about) {
  protocol::gateway_info info;
  info.server_id = "GW" + server_.server_id;  // not that of the route's peer, nor of a third server
  info.gateway = about.cluster;
  info.gateway_urls = about.urls;
  info.gateway_cmd = protocol::gateway_info::gossip;
  actions_.send_lines(to, protocol::info_line(info));
}

void gateways::gossip_all(std::uint64_t to, std::string_view left_out) {
  for (const auto& [id, one] : connections_)
    if (one.is_up() && one.is_outbound && one.cluster != left_out) gossip(to, one);
}

void gateways::on_time(instant now) {
  if (is_following_ && !is_leaving_) dialer_.on_time(now);
}

instant gateways::next_time() const {
  return is_following_ && !is_leaving_ ? dialer_.next_time() : instant::max();
}

void gateways::show(cluster_view& into) const {
  into.name = settings_.name;
  into.gateways.settings = settings_;
  for (const auto& [id, one] : connections_)
    if (one.is_up() && !one.peer_id.empty())
      into.gateways.links.push_back({id, one.cluster, one.peer_id, one.address, one.is_outbound});
  std::ranges::stable_sort(into.gateways.links, {}, &gateway_view::link::cluster);
  for (auto& [cluster, one] : dialer_.states()) {
    one.kind = "gateway";
    one.name = cluster;
    one.is_configured = settings_.remotes.contains(cluster);
    into.dialled.push_back(std::move(one));
  }
}

}  // namespace wirebird::control
