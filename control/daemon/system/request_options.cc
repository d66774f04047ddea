#include "control/daemon/system/request_options.hh"

#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <cstdint>

namespace wirebird::control {

namespace {

/// In the words of nats-server where the first letter is wrong, as in a text that is no JSON.
std::string fault_of(std::string_view body) {
  const std::size_t begin = body.find_first_not_of(" \t\r\n");
  constexpr std::string_view beginnings = "{[\"-0123456789tfn";
  if (begin == body.npos || beginnings.find(body[begin]) != beginnings.npos)
    return "the request is no JSON object with known options";
  return "invalid character '" + std::string(1, body[begin]) + "' looking for beginning of value";
}

}  // namespace

std::string request_options::read(std::string_view body) {
  if (body.empty()) return "";
  struct {
    std::string sort, mqtt_client, user, acc, account, test, filter_subject, name, account_name;
    bool auth = false, subscriptions = false, subscriptions_detail = false, include_unused = false;
    std::int64_t offset = 0, limit = 0, state = 0;
    std::uint64_t cid = 0, since = 0, seconds = 0;
    bool buckets = false;
  } said;
  const std::array<protocol::json_member, 26> members{
      {{"name", &said.name},
       {"account_name", &said.account_name},
       {"server_name", &server_name_},
       {"cluster", &cluster_},
       {"host", &host_},
       {"domain", &domain_},
       {"tags", &tags_},
       {"accounts", &accounts_},
       {"filter_subject", &said.filter_subject},
       {"sort", &said.sort},
       {"mqtt_client", &said.mqtt_client},
       {"user", &said.user},
       {"acc", &said.acc},
       {"account", &said.account},
       {"test", &said.test},
       {"auth", &said.auth},
       {"include_unused", &said.include_unused},
       {"subscriptions", &said.subscriptions},
       {"subscriptions_detail", &said.subscriptions_detail},
       {"since", &said.since},
       {"seconds", &said.seconds},
       {"buckets", &said.buckets},
       {"offset", &said.offset},
       {"limit", &said.limit},
       {"state", &said.state},
       {"cid", &said.cid}}};
  // `accounts` is a list in STATZ and a boolean in GATEWAYZ.
  bool wants_accounts = false;
  auto with_boolean = members;
  std::ranges::find(with_boolean, "accounts", &protocol::json_member::key)->target =
      &wants_accounts;
  if (!protocol::read_json_object(body, members) && !protocol::read_json_object(body, with_boolean))
    return fault_of(body);
  if (wants_accounts) query_.add("accs", "1");
  query_.add("gw_name", said.name);
  query_.add("acc_name", said.account_name);
  constexpr std::array<std::string_view, 3> states{"open", "closed", "any"};
  const auto add_number = [this](std::string_view name, auto value) {
    if (value != 0) query_.add(name, std::to_string(value));
  };
  query_.add("sort", said.sort);
  query_.add("mqtt_client", said.mqtt_client);
  query_.add("user", said.user);
  query_.add("acc", said.acc.empty() ? said.account : said.acc);
  query_.add("test", said.test);
  query_.add("filter_subject", said.filter_subject);
  if (said.include_unused) query_.add("unused", "1");
  if (said.auth) query_.add("auth", "1");
  if (said.subscriptions_detail) query_.add("subs", "detail");
  if (said.subscriptions) query_.add("subs", "1");
  if (said.state > 0 && said.state < std::ssize(states))
    query_.add("state", states[static_cast<std::size_t>(said.state)]);
  add_number("offset", said.offset);
  add_number("limit", said.limit);
  add_number("cid", said.cid);
  add_number("since", said.since);
  add_number("seconds", said.seconds);
  if (said.buckets) query_.add("buckets", "1");
  return "";
}

bool request_options::names(const snapshot& server) const {
  const auto has_tag = [&server](const std::string& tag) {
    return std::ranges::find(server.server.tags, tag) != server.server.tags.end();
  };
  return server.server.peer_name().find(server_name_) != std::string::npos &&
         server.cluster.name.find(cluster_) != std::string::npos &&
         server.server.host.find(host_) != std::string::npos && domain_.empty() &&
         std::ranges::all_of(tags_, has_tag);
}

}  // namespace wirebird::control
