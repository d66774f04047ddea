#include "control/server/cluster/cluster.hh"

#include "dataplane/proxy/tunnel_stage.hh"
#include "dataplane/websocket/dial_stage.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

namespace wirebird::agent {

namespace {

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t size = std::min(text.find('\n'), text.size());
    if (size > 0) lines.emplace_back(text.substr(0, size));
    text.remove_prefix(std::min(size + 1, text.size()));
  }
  return lines;
}

}  // namespace

std::string cluster::serve(protocol::link_kind kind, const link_policy& policy,
                           transport& connections, const std::string& host,
                           std::optional<std::uint16_t> wanted_port) {
  routes_.serve(kind, policy);
  if (!wanted_port) return "";
  const result<> bound = connections.bind(worker::listener_of(kind), host, *wanted_port);
  hosts_[index_of(kind)] = host;
  ports_[index_of(kind)] = connections.bound(worker::listener_of(kind)).port;
  return bound.error_or("");
}

std::string cluster::open(const config::options& options, transport& connections,
                          const std::vector<worker::worker*>& workers) {
  routes_.open(workers, connections.nics(), connections.loads());
  std::string why_not;
  if (options.cluster.port) {
    name_ = options.cluster.name;
    why_not = serve(protocol::link_kind::route, route_policy_, connections, options.cluster.host,
                    options.cluster.port);
  }
  if (why_not.empty() && options.gateways.is_on()) {
    name_ = options.gateways.name;
    why_not = serve(protocol::link_kind::gateway, gateway_policy_, connections,
                    options.gateways.host, options.gateways.port);
  }
  // A reload may add the first remote.
  if (why_not.empty() && (options.leaf.is_on() || !options.config_file.empty())) {
    why_not = serve(protocol::link_kind::leaf, leaf_policy_, connections, options.leaf.host,
                    options.leaf.port);
    for (worker::worker* const each : workers) {
      auto stage = std::make_unique<websocket::dial_stage>(each->timers, each->tasks, each->memory,
                                                           each->secret);
      each->routes->upgrade_by(*stage);
      each->listeners.keep(std::move(stage));
      auto tunnels = std::make_unique<proxy::tunnel_stage>(each->timers);
      each->routes->tunnel_by(*tunnels);
      each->listeners.keep(std::move(tunnels));
    }
  }
  use(options);
  return why_not;
}

void cluster::use(const config::options& options) {
  if (!routes_.is_serving()) return;
  route_policy_.use(options.cluster);
  gateway_policy_.use(options.gateways);
  leaf_policy_.use(options);
}

std::string cluster::listen(transport& connections) {
  constexpr std::array kinds{"route", "leafnode", "gateways"};  // as nats-server logs them
  if (!name_.empty()) log_.info("Cluster name is " + name_);
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    if (ports_[i] == 0) continue;
    const auto kind = worker::listener_of(static_cast<protocol::link_kind>(i));
    if (const result<> done = connections.listen(kind); !done) return done.error();
    log_.info(std::string("Listening for ") + kinds[i] + " connections on " +
              protocol::join_host_port(hosts_[i], ports_[i]));
  }
  return "";
}

void cluster::log_lack_of_control() {
  if (ports()[index_of(protocol::link_kind::route)] == 0 && name_.empty())
    return log_.error(
        "Cannot dial leafnode remotes without wirebird-control: this server is not ready until "
        "control connects");
  log_.error("Cannot join " + (name_.empty() ? "the cluster" : "cluster \"" + name_ + "\"") +
             " without wirebird-control: this server has no routes and is not ready until control "
             "connects");
}

void cluster::set_client_urls(const protocol::plane::client_urls& urls) {
  urls_.set(urls.own, urls.others);
  websocket_urls_.set(urls.own_websocket, urls.others_websocket);
  if (!urls.cluster.empty()) name_ = urls.cluster;
}

bool cluster::describe(protocol::server_info& info) const {
  auto told = std::tie(info.cluster, info.connect_urls, info.websocket.connect_urls);
  const std::tuple current(name_.empty() ? info.cluster : name_, urls_.to_tell(info.ldm),
                           websocket_urls_.to_tell(info.ldm));
  if (told == current) return false;
  told = current;
  return true;
}

void cluster::server_urls::set(std::string_view own_lines, std::string_view other_lines) {
  own = lines_of(own_lines);
  others = lines_of(other_lines);
  has_had_others = has_had_others || !others.empty();
}

std::vector<std::string> cluster::server_urls::to_tell(bool is_leaving) const {
  // Without any URL, client libraries keep those that they have: of servers that are gone, too.
  if (is_leaving || !has_had_others) return others;
  std::vector<std::string> all = own;
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

}  // namespace wirebird::agent
