#include "dataplane/agent/cluster/cluster.hh"

#include "dataplane/agent/listen_address.hh"
#include "dataplane/agent/process/files.hh"
#include "dataplane/config/host_port.hh"

#include <algorithm>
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

/// Go's words, which tools and people look for.
std::string listen_error(const std::string& where, const std::string& cause) {
  return "Error listening on router port: " + where + " - listen tcp " + where + ": bind: " + cause;
}

}  // namespace

std::string cluster::open(const config::options& options, transport& connections,
                          std::vector<worker::worker*> workers) {
  if (!options.cluster.port) return "";
  const config::cluster_options& wanted = options.cluster;
  const std::string where = config::join_host_port(wanted.host, *wanted.port);
  const auto address = listen_address(wanted.host);
  if (!address) return listen_error(where, "no such host");
  const auto bound = connections.bind(worker::listener_kind::route, {*address, *wanted.port});
  if (bound.error != 0) return listen_error(where, cause_of(bound.error));
  port_ = bound.port;
  name_ = wanted.name;
  listens_on_ = config::join_host_port(wanted.host, port_);
  routes_.open(std::move(workers), wanted);
  return "";
}

std::string cluster::listen(transport& connections) {
  if (port_ == 0) return "";
  const int error = connections.listen(worker::listener_kind::route);
  if (error != 0) return listen_error(listens_on_, cause_of(error));
  if (!name_.empty()) log_.info("Cluster name is " + name_);
  log_.info("Listening for route connections on " + listens_on_);
  return "";
}

void cluster::log_lack_of_control() {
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
  const std::tuple current(name_, urls_.to_tell(info.ldm), websocket_urls_.to_tell(info.ldm));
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
