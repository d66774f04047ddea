#include "control/discovery/etcd.hh"

#include "control/common/base64.hh"

#include <stdexcept>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace json = boost::json;

namespace {

/// The member as text; empty: there is none. etcd writes 64-bit numbers as text.
std::string member_text(const json::value& of, std::string_view name) {
  const json::object* const object = of.if_object();
  const json::value* const found = object != nullptr ? object->if_contains(name) : nullptr;
  const json::string* const text = found != nullptr ? found->if_string() : nullptr;
  return text != nullptr ? std::string(*text) : "";
}

json::value member_of(const json::value& of, std::string_view name) {
  const json::object* const object = of.if_object();
  const json::value* const found = object != nullptr ? object->if_contains(name) : nullptr;
  return found != nullptr ? *found : json::value();
}

}  // namespace

etcd::etcd(const discovery_settings& from)
    : settings_(from),
      http_(from.etcd),
      servers_prefix_("/wirebird/" + from.service + "/"),
      instances_prefix_("/wirebird/" + from.service + ".http/") {}

void etcd::log_in() {
  if (settings_.etcd_user.empty() || is_logged_in_) return;
  http_.set_header("", "");
  const json::value asked{{"name", settings_.etcd_user},
                          {"password", read_secret(settings_.etcd_password_file)}};
  const auto answer =
      http_.ask(boost::beast::http::verb::post, "/v3/auth/authenticate", json::serialize(asked));
  const std::string token =
      answer.status == 200 ? member_text(json::parse(answer.body), "token") : "";
  if (token.empty()) throw std::runtime_error("login refused");
  http_.set_header("Authorization", token);
  is_logged_in_ = true;
}

json::value etcd::call(const std::string& target, json::value asked) {
  log_in();
  const auto answer = http_.ask(boost::beast::http::verb::post, target, json::serialize(asked));
  if (answer.status == 200) return json::parse(answer.body);
  is_logged_in_ = false;  // the token may have expired
  throw std::runtime_error(target + ": status " + std::to_string(answer.status));
}

void etcd::put() {
  const server_entry self = complete_entry(settings_, http_.own_address());
  const std::string& prefix = self.http.empty() ? servers_prefix_ : instances_prefix_;
  static_cast<void>(call("/v3/kv/put", {{"key", to_base64(prefix + self.id)},
                                        {"value", to_base64(self.to_json())},
                                        {"lease", lease_}}));
}

void etcd::announce() {
  if (!lease_.empty()) {
    const json::value kept = call("/v3/lease/keepalive", {{"ID", lease_}});
    if (!member_text(member_of(kept, "result"), "TTL").empty()) return;
  }
  const json::value granted =
      call("/v3/lease/grant", {{"TTL", std::to_string(settings_.ttl.count())}});
  lease_ = member_text(granted, "ID");
  try {
    put();
  } catch (const std::exception&) {
    lease_.clear();
    throw;
  }
}

void etcd::withdraw() {
  if (lease_.empty()) return;
  static_cast<void>(call("/v3/lease/revoke", {{"ID", std::exchange(lease_, "")}}));
}

std::vector<server_entry> etcd::next_view() {
  const std::string& begin = settings_.with_instances ? instances_prefix_ : servers_prefix_;
  std::string end = servers_prefix_;
  ++end.back();
  json::object keys{{"key", to_base64(begin)}, {"range_end", to_base64(end)}};
  if (!revision_.empty()) {
    log_in();
    json::object changes = keys;
    changes["start_revision"] = std::to_string(std::stoll(revision_) + 1);
    revision_.clear();  // after a failure the view comes at once
    http_.wait_for("\"events\"", "/v3/watch",
                   json::serialize(json::value{{"create_request", changes}}), wait_max);
  }
  const json::value found = call("/v3/kv/range", std::move(keys));
  std::vector<server_entry> servers;
  const json::value list = member_of(found, "kvs");
  if (const json::array* const all = list.if_array())
    for (const json::value& each : *all) {
      server_entry one = server_entry::parse(from_base64(member_text(each, "value")));
      if (!one.id.empty()) servers.push_back(std::move(one));
    }
  revision_ = member_text(member_of(found, "header"), "revision");
  return servers;
}

}  // namespace wirebird::control
