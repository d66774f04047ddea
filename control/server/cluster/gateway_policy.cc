#include "control/server/cluster/gateway_policy.hh"

#include "control/server/cluster/client_urls.hh"
#include "control/server/network/sha256.hh"
#include "protocol/route/gateway.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <span>
#include <vector>

namespace wirebird::agent {

std::string routed_reply_hash(std::string_view name) {
  constexpr std::string_view digits =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  const sha256_digest digest = sha256(name);
  std::string hash;
  for (const unsigned each : std::span(digest).first(protocol::routed_hash_bytes))
    hash += digits[each % digits.size()];
  return hash;
}

std::string routed_reply_prefix(const config::options& options, std::string_view server_id) {
  if (!options.gateways.is_on()) return "";
  return std::string(protocol::routed_reply_mark) + routed_reply_hash(options.gateways.name) + "." +
         routed_reply_hash(server_id) + ".";
}

protocol::plane::gateway_settings gateway_settings_of(const config::options& options,
                                                      std::uint16_t port) {
  const config::gateway_options& from = options.gateways;
  protocol::plane::gateway_settings settings;
  protocol::assign_part<protocol::plane::gateway_block>(settings, from);
  for (const config::remote_gateway& each : from.remotes)
    for (const config::route_url& one : each.urls)
      settings.remote_urls.push_back({each.name, protocol::join_host_port(one.host, one.port)});
  settings.host = from.host;
  settings.port = port;
  settings.url = own_gateway_url(options, port);
  settings.auth_required = !from.user.empty();
  settings.auth_timeout = from.login_time();
  settings.has_tls = from.tls.has_value();
  if (from.tls) settings.tls_timeout = from.tls->rules.timeout;
  return settings;
}

void gateway_policy::use(const config::gateway_options& next) {
  registry_.take_events();  // a peer that came in before TLS checked names still needs its password
  const std::optional<link_login> last_login = login();
  options_ = next;
  if (login() && login() != last_login) registry_.close_accepted(protocol::link_kind::gateway);
}

std::optional<link_login> gateway_policy::login() const {
  // Where the certificate names the peer, TLS has checked it.
  if (options_.user.empty() || (options_.tls && options_.tls->rules.checks_peer_name))
    return std::nullopt;
  return link_login{options_.user, options_.password};
}

/// A URL from gossip has the login of the remote's configured URLs. Where there is none, the
/// listener's own is sent, as nats-server does.
dial_terms gateway_policy::dial(const protocol::plane::dial_route& order) const {
  const auto remote =
      std::ranges::find(options_.remotes, order.remote, &config::remote_gateway::name);
  std::span<const config::route_url> urls;
  if (remote != options_.remotes.end()) urls = remote->urls;
  const config::route_url* url = dialled_url(order, urls);
  if (url == nullptr && !urls.empty()) url = &urls.front();
  const bool has_login = url != nullptr && !url->user.empty();
  dial_terms parameters = with_server_names(order, urls);
  parameters.connect =
      with_login(order.connect, has_login ? link_login{url->user, url->password}
                                          : link_login{options_.user, options_.password});
  return parameters;
}

bool gateway_policy::keeps_info(std::string_view json) const {
  protocol::gateway_info info;
  return protocol::read_info(json, info) && info.gateway_cmd == 0;
}

}  // namespace wirebird::agent
