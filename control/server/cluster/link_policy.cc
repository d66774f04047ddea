#include "control/server/cluster/link_policy.hh"

#include "protocol/json_writer.hh"
#include "protocol/route/connect.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent {

/// The fields of clients stay: they show that the peer wants another port.
std::optional<std::string> link_policy::public_connect(std::string_view json) const {
  protocol::route_connect connect;
  if (!protocol::read_connect(json, connect)) return std::nullopt;
  connect.pass.clear();
  std::string text = to_json(connect);
  protocol::json_object_writer foreign;
  if (!connect.lang.empty()) foreign.add("lang", std::string_view(connect.lang));
  if (!connect.account.empty()) foreign.add("account", std::string_view(connect.account));
  const std::string more = std::move(foreign).finish();
  if (more == "{}") return text;
  return more.substr(0, more.size() - 1) + "," + text.substr(1);
}

const config::route_url* dialled_url(const protocol::plane::dial_route& order,
                                     std::span<const config::route_url> urls) {
  const bool is_configured = order.configured_route > 0 && order.configured_route <= urls.size();
  return is_configured ? &urls[order.configured_route - 1] : nullptr;
}

dial_terms with_server_names(const protocol::plane::dial_route& order,
                             std::span<const config::route_url> urls) {
  const auto has_name = [](const config::route_url& one) { return !parse_ip(one.host); };
  const config::route_url* const url = dialled_url(order, urls);
  if (url != nullptr && has_name(*url)) return {.server_names = url->host};
  // The name by which discovery found an address is accepted besides those for any address.
  std::string names(url == nullptr ? order.server_name : "");
  if (!names.empty() && !order.is_by_address) return {.server_names = names};
  const auto first = std::ranges::find_if(urls, has_name);
  if (first != urls.end() && names.size() + first->host.size() < protocol::plane::reason_bytes_max)
    names.append(names.empty() ? "" : " ").append(first->host);
  return {.server_names = names, .is_by_address = true};
}

std::string with_login(std::string_view json, const link_login& login) {
  protocol::route_connect connect;
  if (login.user.empty() || !protocol::read_connect(json, connect)) return std::string(json);
  connect.user = login.user;
  connect.pass = login.password.reveal();
  return to_json(connect);
}

}  // namespace wirebird::agent
