#include "control/discovery/consul.hh"

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

using boost::beast::http::verb;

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
    const boost::json::array* const tags = each.at("ServiceTags").if_array();
    const std::string name(each.at("ServiceName").as_string());
    if (tags != nullptr && std::ranges::count(*tags, boost::json::value(tag)) > 0 &&
        is_service_name(name))
      names.insert(name);
  }
  return names;
}

}  // namespace

consul::consul(const discovery_settings& from)
    : settings_(from), http_(from.consul), instance_tag_("wirebird-" + from.service) {}

http_client::answer consul::call(verb method, const std::string& target, const std::string& body,
                                 http_client::milliseconds limit) {
  if (!settings_.consul_token_file.empty())
    http_.set_header("X-Consul-Token", read_secret(settings_.consul_token_file));
  auto answer = http_.ask(method, target, body, limit);
  if (answer.status == 200) return answer;
  throw std::runtime_error(target + ": status " + std::to_string(answer.status));
}

void consul::add_service() {
  static_cast<void>(call(verb::get, "/v1/status/leader"));  // connects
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
  static_cast<void>(call(verb::put, "/v1/agent/service/register", boost::json::serialize(service)));
  is_announced_ = true;
}

void consul::announce() {
  // An agent that started anew does not know the check.
  if (is_announced_ &&
      http_.ask(verb::put, "/v1/agent/check/pass/" + settings_.self.id).status == 200)
    return;
  add_service();
}

void consul::withdraw() {
  if (!is_announced_) return;
  is_announced_ = false;
  static_cast<void>(call(verb::put, "/v1/agent/service/deregister/" + settings_.self.id));
}

http_client::answer consul::wait_for_change(const std::string& target) {
  const std::string since = std::exchange(index_, "0");  // after a failure the view comes at once
  const std::string wait = std::to_string(wait_max.count()) + "s";
  // Consul adds up to a sixteenth to the time.
  return call(verb::get, target + "&wait=" + wait + "&index=" + since, {}, wait_max * 5 / 4);
}

void consul::add_entries(const std::string& health, std::vector<server_entry>& to) const {
  const boost::json::value found_services = boost::json::parse(health);
  for (const boost::json::value& each : found_services.as_array()) {
    const boost::json::value& service = each.at("Service");
    const auto& meta = service.at("Meta");
    const auto* const found = meta.is_object() ? meta.as_object().if_contains(entry_key) : nullptr;
    if (found == nullptr || !found->is_string()) continue;
    server_entry one = server_entry::parse(std::string(found->as_string()));
    if (one.id.empty()) continue;
    if (const auto& tags = service.at("Tags"); tags.is_array())
      for (const boost::json::value& tag : tags.as_array())
        if (tag.is_string() && tag.as_string() != instance_tag_)
          one.tags.emplace_back(tag.as_string());
    to.push_back(std::move(one));
  }
}

std::vector<server_entry> consul::next_view() {
  std::vector<server_entry> all;
  const std::string servers = health_target(settings_.service);
  // Only the list of all checks changes with every service.
  const auto answer = wait_for_change(settings_.with_instances ? "/v1/health/state/any?" : servers);
  if (settings_.with_instances) {
    add_entries(call(verb::get, servers).body, all);
    for (const std::string& each : services_with_tag(answer.body, instance_tag_))
      add_entries(call(verb::get, health_target(each) + "&tag=" + instance_tag_).body, all);
  } else {
    add_entries(answer.body, all);
  }
  index_ = answer.index.empty() ? "0" : answer.index;
  return all;
}

}  // namespace wirebird::control
