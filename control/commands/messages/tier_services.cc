#include "control/commands/messages/tier_services.hh"

#include "control/commands/command_line.hh"
#include "control/common/http_client.hh"
#include "protocol/json_access.hh"
#include "protocol/percent_encoding.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <map>
#include <set>

namespace wirebird::commands {

namespace {

using service_key = std::array<std::string, 3>;

service_key service_key_of(const instance_row& row) {
  return {text_at(row, "/account"), text_at(row, "/name"), text_at(row, "/kind")};
}

std::vector<instance_row> instance_rows_of(const boost::json::value& page) {
  std::vector<instance_row> found;
  for (const boost::json::value& service : list_at(page, "/services"))
    for (const boost::json::value& each : list_at(service, "/instances")) {
      boost::json::object row;
      for (const char* const key : {"name", "kind", "account"})
        if (const auto* const value = service.as_object().if_contains(key)) row[key] = *value;
      row.insert(each.as_object().begin(), each.as_object().end());
      found.emplace_back(std::move(row));
    }
  return found;
}

/// Replaces what the first node says about another one by that node's own page.
void merge_node(std::vector<instance_row>& all, const std::string& node,
                const boost::json::value& page) {
  std::map<service_key, instance_row*> announced;  // by account, name and id
  for (instance_row& each : all)
    if (text_at(each, "/kind") == "nats" || text_at(each, "/kind") == "http")
      announced[{text_at(each, "/account"), text_at(each, "/name"), text_at(each, "/id")}] = &each;
  const auto take_over = [](instance_row& to, const boost::json::value& from) {
    for (const char* const key : {"cid", "client", "ip", "port", "responses"})
      if (const auto* const value = from.as_object().if_contains(key)) to.as_object()[key] = *value;
  };
  // A node without a catalogue knows single endpoints, of which the first is the worst.
  std::set<std::pair<std::uint64_t, std::string>> endpoints;
  for (const boost::json::value& each : list_at(page, "/responders")) {
    const auto owner = announced.find(
        {text_at(each, "/account"), text_at(each, "/service"), text_at(each, "/instance")});
    if (owner == announced.end()) continue;
    if (json_at(*owner->second, "/responses").is_null()) take_over(*owner->second, each);
    endpoints.emplace(number_at(each, "/cid"), text_at(each, "/subject"));
  }
  std::set<service_key> remote_groups;
  const auto is_remote_group = [&node](const instance_row& one) {
    const std::string on_route = text_at(one, "/node");
    return flag_at(one, "/counts_unknown") &&
           (on_route == node || on_route == node + std::string(protocol::broker_name_suffix));
  };
  for (const instance_row& each : all)
    if (is_remote_group(each)) remote_groups.insert(service_key_of(each));
  std::vector<instance_row> added;
  std::set<service_key> replaced;
  for (instance_row& each : instance_rows_of(page)) {
    const std::uint64_t cid = number_at(each, "/cid");
    const service_key key = service_key_of(each);
    if (cid == 0 || endpoints.contains({cid, key[1]})) continue;
    if (const auto known = announced.find({key[0], key[1], text_at(each, "/id")});
        known != announced.end()) {
      take_over(*known->second, each);
    } else if (key[2] != "queue" || remote_groups.contains(key) ||
               !json_at(each, "/responses").is_null()) {
      replaced.insert(key);
      added.push_back(std::move(each));
    }
  }
  std::erase_if(all, [&](const instance_row& one) {
    return is_remote_group(one) && replaced.contains(service_key_of(one));
  });
  all.insert(all.end(), added.begin(), added.end());
}

void mark_answering_services(std::vector<instance_row>& all) {
  std::set<service_key> answering;
  for (const instance_row& each : all)
    if (flag_at(each, "/responses/has_answered")) answering.insert(service_key_of(each));
  for (instance_row& each : all)
    if (answering.contains(service_key_of(each))) each.as_object()["should_answer"] = true;
}

}  // namespace

std::vector<instance_row> services_of_tier(const connect_options& options,
                                           const std::string& monitor, const std::string& name) {
  control::http_client server({options.monitor_endpoint(monitor)}, options.monitor_tls());
  const auto get = [&server](const std::string& target) {
    return server.ask(boost::beast::http::verb::get, target, {}, std::chrono::seconds(10));
  };
  const auto answer = get("/servicez?limit=65536");
  if (answer.status != 200) {
    const boost::json::value page = json_or_null(answer.body);
    std::string why = page.is_null() ? answer.body : text_at(page, "/error");
    if (const std::string login = text_at(page, "/login_error"); !login.empty())
      why += ": " + login;
    throw failure("/servicez: " + monitor_status(answer.status) +
                  (answer.status == 503 ? ": " + terminal_text(why) : ""));
  }
  std::vector<instance_row> all = instance_rows_of(boost::json::parse(answer.body));
  const boost::json::value tier = json_or_null(get("/tierz").body);
  for (const boost::json::value& node : list_at(tier, "/nodes")) {
    if (flag_at(node, "/is_self") || text_at(node, "/kind") != "wirebird" ||
        text_at(node, "/state") != "up")
      continue;
    const auto other = get("/tierz?endpoint=servicez&limit=65536&node=" +
                           protocol::percent_encoded(text_at(node, "/id")));
    if (other.status == 200)
      merge_node(all, text_at(node, "/name"), json_or_null(other.body));
    else
      std::fprintf(stderr, "response times on %s are missing: %s\n",
                   terminal_text(text_at(node, "/name")).c_str(),
                   terminal_text(other.body).c_str());
  }
  std::erase_if(all,
                [&](const auto& one) { return !name.empty() && text_at(one, "/name") != name; });
  mark_answering_services(all);
  return all;
}

}  // namespace wirebird::commands
