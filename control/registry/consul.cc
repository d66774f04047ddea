#include "control/registry/consul.hh"

#include "protocol/credentials/secret_file.hh"
#include "protocol/json_access.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

/// Where a service keeps what server_entry says.
constexpr const char* entry_key = "wirebird";

std::string health_target(const std::string& service) {
  return "/v1/health/service/" + service + "?passing=true";
}

/// `checks`: an answer of /v1/health/state.
std::set<std::string> services_with_tag(const std::string& checks, std::string_view tag) {
  const boost::json::value all = boost::json::parse(checks);
  std::set<std::string> names;
  for (const boost::json::value& each : all.as_array()) {
    const std::string name = text_at(each, "/ServiceName");
    if (std::ranges::count(list_at(each, "/ServiceTags"), boost::json::value(tag)) > 0 &&
        is_service_name(name))
      names.insert(name);
  }
  return names;
}

/// The checks that decide which of our servers and instances pass, without those of other services.
/// Other checks of nodes count when the cached view expires.
std::string checks_target(const std::string& service, const std::string& tag) {
  const std::string filter = "ServiceName == \"" + service + "\" or \"" + tag +
                             R"(" in ServiceTags or CheckID == "_node_maintenance" or )"
                             R"((CheckID == "serfHealth" and Status != "passing"))";
  return "/v1/health/state/any?filter=" + protocol::percent_encoded(filter);
}

http_client::answer require_success(const std::string& target, http_client::answer answer) {
  if (answer.status == 200) return answer;
  throw std::runtime_error(target.substr(0, target.find('?')) + ": " + answer.summary());
}

}  // namespace

consul::consul(const discovery_settings& from)
    : settings_(from),
      http_(from.consul, from.consul_tls),
      instance_tag_("wirebird-" + from.service) {}

void consul::read_token() {
  if (!settings_.consul_token_file.empty())
    http_.set_header("X-Consul-Token", read_secret(settings_.consul_token_file));
}

http_client::answer consul::get(const std::string& target, http_client::milliseconds limit) {
  read_token();
  return require_success(target, http_.ask(http_client::verb::get, target, {}, limit));
}

http_client::answer consul::put(const std::string& target, const std::string& body) {
  read_token();
  return http_.ask_server(agent_.value(), {http_client::verb::put, target, body});
}

void consul::add_service() {
  server_entry self = complete_entry(settings_, http_.own_address());
  const bool is_instance = !self.http.empty();
  const host_port client = host_port::parse(is_instance ? self.http : self.client);
  boost::json::array tags;
  if (is_instance) tags.emplace_back(instance_tag_);
  for (const std::string& each : self.tags) tags.emplace_back(each);
  self.tags.clear();  // Consul takes 512 characters for the rest
  const boost::json::object service{{"ID", self.id},
                                    {"Name", is_instance ? self.name : settings_.service},
                                    {"Address", client.host},
                                    {"Port", client.port},
                                    {"Tags", tags},
                                    {"Meta", {{entry_key, self.to_json()}}},
                                    {"Check",
                                     {{"CheckID", self.id},
                                      {"TTL", std::to_string(settings_.ttl.count()) + "s"},
                                      {"Status", "passing"},
                                      {"DeregisterCriticalServiceAfter", "1m"}}}};
  const std::string target = "/v1/agent/service/register";
  agent_ = http_.current_server();
  const auto answer = put(target, boost::json::serialize(service));
  if (answer.status != 200) agent_.reset();  // there is nothing to withdraw
  require_success(target, answer);
}

void consul::announce() {
  // An agent that is cut off from its servers still takes renewals, but fails this request. The
  // registration then moves to another agent, and the old one expires.
  if (!agent_ || settings_.consul.size() > 1) static_cast<void>(get("/v1/status/leader"));
  // An agent that started anew does not know the check.
  if (agent_ == http_.current_server() &&
      put("/v1/agent/check/pass/" + settings_.self.id).status == 200)
    return;
  add_service();
}

void consul::withdraw() {
  if (!agent_) return;
  const std::string target = "/v1/agent/service/deregister/" + settings_.self.id;
  const auto answer = put(target);
  agent_.reset();
  require_success(target, answer);
}

http_client::answer consul::wait_for_change(const std::string& target) {
  const std::string since = std::exchange(index_, "0");  // after a failure the view comes at once
  const std::string wait = std::to_string(wait_max.count()) + "s";
  // Consul adds up to a sixteenth to the time.
  return get(target + "&wait=" + wait + "&index=" + since, wait_max * 5 / 4);
}

void consul::add_entries(const std::string& health, std::vector<server_entry>& to) const {
  const boost::json::value found_services = boost::json::parse(health);
  for (const boost::json::value& each : found_services.as_array()) {
    const boost::json::value& service = each.at("Service");
    server_entry one = server_entry::parse(text_at(service, std::string("/Meta/") + entry_key));
    // A server that has moved to another agent is listed twice for a while.
    if (one.id.empty() || std::ranges::count(to, one.id, &server_entry::id) > 0) continue;
    for (const boost::json::value& tag : list_at(service, "/Tags"))
      if (tag.is_string() && tag.as_string() != instance_tag_)
        one.tags.emplace_back(tag.as_string());
    to.push_back(std::move(one));
  }
}

void consul::require_read_access(const http_client::answer& health) {
  const auto hides_all_nodes = [this] {
    // A datacenter has at least its own servers as nodes, and the first one is proof enough.
    const std::string node = "\"Node\"";
    const auto nodes =
        http_.ask(http_client::request{.target = "/v1/catalog/nodes", .stop_at = {node}});
    return nodes.status == 200 && nodes.body.find(node) == std::string::npos;
  };
  const auto hides_service = [this] {
    const std::string target = "/v1/agent/health/service/name/" + settings_.service;
    return http_.ask_server(http_.current_server(), {.target = target}).status == 403;
  };
  // Consul sends the header from 1.11 on, and only to a caller with a token.
  const auto filtered = health.headers.find("x-consul-results-filtered-by-acls");
  if ((filtered != health.headers.end() && filtered->second == "true") || hides_all_nodes() ||
      hides_service())
    throw std::runtime_error(
        "Consul's ACLs hide the servers: the token needs node:read, and service:read for " +
        settings_.service);
}

std::vector<server_entry> consul::servers_in(const http_client::answer& health) {
  std::vector<server_entry> servers;
  add_entries(health.body, servers);
  if (servers.empty()) require_read_access(health);
  return servers;
}

std::vector<server_entry> consul::view_with_instances(const std::string& checks) {
  // Consul ends the wait for a change of any check, also of one that the filter removes.
  const auto now = std::chrono::steady_clock::now();
  if (checks == cached_.checks && now < cached_.expires) return cached_.entries;
  const auto health = get(health_target(settings_.service));
  std::vector<server_entry> all;
  add_entries(health.body, all);
  for (const std::string& each : services_with_tag(checks, instance_tag_))
    add_entries(get(health_target(each) + "&tag=" + instance_tag_).body, all);
  if (all.empty()) require_read_access(health);
  cached_ = {checks, all, now + wait_max};
  return all;
}

std::vector<server_entry> consul::next_view() {
  // Only the list of checks changes with every service.
  auto answer =
      wait_for_change(settings_.with_instances ? checks_target(settings_.service, instance_tag_)
                                               : health_target(settings_.service));
  auto all = settings_.with_instances ? view_with_instances(answer.body) : servers_in(answer);
  const std::string& index = answer.headers["x-consul-index"];
  if (!index.empty() && index.find_first_not_of("0123456789") == index.npos) index_ = index;
  return all;
}

}  // namespace wirebird::control
