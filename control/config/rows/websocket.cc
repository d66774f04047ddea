#include "control/config/rows/websocket.hh"

#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <chrono>
#include <set>
#include <string_view>
#include <tuple>

namespace wirebird::config {

namespace {

using ws = websocket_options;

/// Unlike in the other blocks, an address without a host keeps the value of `host`.
void read_ws_listen(reading& to, const entry& one, ws& into) {
  const std::string host = into.host;
  read_listen(to, one, into);
  if (into.host.empty()) into.host = host;
}

void read_ws_tls(reading& to, const entry& one) {
  const auto& block = to.into.websocket.tls = read_tls_block(to, one, tls_use::websocket);
  if (block && block->maps_users) to.into.authorization.kinds_by_certificate |= auth::websocket;
}

void judge_ws_tls(reload_plan& plan, const options& now, const options& next) {
  if (!now.websocket.tls && next.websocket.tls) return plan.refuse_change("Websocket", "ws", "wss");
  judge_tls_block(plan, "websocket tls", now.websocket.tls, next.websocket.tls);
}

bool is_origin_url(const std::string& text) {
  const protocol::url read = protocol::parse_url(text);
  return !read.scheme.empty() && !read.host.empty();
}

void read_origins(reading& to, const entry& one) {
  const array* const list = one.content.as<array>();
  to.into.websocket.allowed_origins.clear();
  for (const value& each : list != nullptr ? *list : array{one.content})
    if (const auto* written = each.as<std::string>())
      to.into.websocket.allowed_origins.push_back(*written);
    else
      to.error(each.where,
               "error parsing allowed origins: unsupported type " +
                   std::string(list != nullptr ? "in array " : "").append(type_name(each)));
  std::vector<std::string>& origins = to.into.websocket.allowed_origins;
  // A malformed list keeps its order, so that check_websocket() can name a position in it.
  if (std::ranges::all_of(origins, is_origin_url)) std::ranges::sort(origins);
}

/// The handshake compares the scheme, the host and the port.
std::set<std::string> canonical_origins(const std::vector<std::string>& origins) {
  std::set<std::string> all;
  for (const std::string& each : origins) {
    const protocol::url parts = protocol::parse_url(each);
    std::string address = lower_case(parts.host);
    if (!protocol::split_authority(address).port)
      address += parts.scheme == "https" ? ":443" : ":80";
    all.insert(parts.scheme + "://" + address);
  }
  return all;
}

duration handshake_time(duration configured) {
  return configured == duration::zero() ? std::chrono::seconds(10) : configured;
}

/// Zero stands for the interval of other clients, which the same reload may change.
constexpr unchanged_if same_ping_interval([](const options& now, const options& next) {
  const auto interval = [](const options& of) {
    const duration own = of.websocket.ping_interval;
    return own == duration::zero() ? of.limits.ping_interval : own;
  };
  return interval(now) == interval(next);
});

void read_ws_headers(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  for (const entry& each : *fields)
    if (const auto content = to.text(each.content))
      to.into.websocket.headers.emplace_back(each.key, *content);
}

void judge_ws_headers(reload_plan& plan, const options& now, const options& next) {
  const auto canonical = [](const options& of) {
    std::multiset<std::pair<std::string, std::string>> all;
    for (const auto& [name, content] : of.websocket.headers) all.emplace(lower_case(name), content);
    return all;
  };
  if (canonical(now) != canonical(next))
    plan.refuse("config reload not supported for Websocket: its headers have changed");
}

void read_ws_authorization(reading& to, const entry& one) {
  read_listener_logins(to, one, "websocket", to.into.authorization.over_websocket);
}

std::optional<value> ws_authorization(const options& of) {
  const auth::listener_logins& logins = of.authorization.over_websocket;
  return login_value("WEBSOCKET_", logins.timeout, logins.holder.name, logins.holder.password,
                     logins.token);
}

void judge_ws_authorization(reload_plan& plan, const options& now, const options& next) {
  const auto all = [](const options& of) {
    const auth::listener_logins& logins = of.authorization.over_websocket;
    return std::tuple(logins.holder.name, logins.holder.password.reveal(), logins.token.reveal());
  };
  const auto own_timeout = [](const options& of) {
    return of.authorization.over_websocket.timeout;
  };
  const auto timeout = [&own_timeout](const options& of) {
    for (const duration each : {own_timeout(of), of.authorization.timeout})
      if (each != duration::zero()) return each;
    return auth::default_timeout;
  };
  if (all(now) != all(next) ||
      (own_timeout(now) != own_timeout(next) && timeout(now) != timeout(next)))
    plan.refuse("config reload not supported for Websocket: its authorization has changed");
}

constexpr auto websocket_rows = rows_for<options, &options::websocket>({
    {"host net", as_text<&ws::host>, "Address for WebSocket clients",
     compared_as<canonical_host, &options::websocket, &listener_options::host>},
    {"port", as_port, "Port for WebSocket clients"},
    {"listen", unprinted<read_ws_listen, &options::websocket>("host:port or port"),
     "Host and port in one"},
    {"allow_networks", as_allow_networks,
     "Networks from which WebSocket clients may connect (default: all)", for_new_connections,
     omit_default},
    {"advertise", as_text<&ws::advertise>,
     "Host and port to advertise to WebSocket clients and the dashboard"},
    {"tls", custom<read_ws_tls, tls_value, &ws::tls>("block"), "TLS on this port",
     judged_by(judge_ws_tls, "changes, but cannot come or go"), tls_fields},
    {"no_tls", as_boolean<&ws::no_tls>, "Serve WebSocket without TLS"},
    {"proxy_protocol", as_boolean<&ws::proxy_protocol>,
     "Expect a PROXY protocol header from proxy_protocol_trusted on this port"},
    {"same_origin", as_boolean<&ws::same_origin>,
     "A browser's page must come from the host and port that it connects to"},
    {"allowed_origins allowed_origin allow_origins allow_origin origins origin",
     read_by<read_origins, &ws::allowed_origins>("URL or list of URLs"),
     "A browser's page must come from one of these (default: from anywhere)",
     compared_as<canonical_origins, &options::websocket, &ws::allowed_origins>},
    {"compression compress", as_boolean<&ws::compression>, "Agree to permessage-deflate"},
    {"handshake_timeout", as_seconds_or_duration<&ws::handshake_timeout>,
     "Time for the HTTP request (0: 10s)",
     compared_as<handshake_time, &options::websocket, &ws::handshake_timeout>},
    {"ping_interval", as_seconds_or_duration<&ws::ping_interval>,
     "Time between PINGs (0: as for other clients)", same_ping_interval},
    {"authorization authentication",
     custom<read_ws_authorization, ws_authorization>("block: user, password, token, timeout"),
     "The login on this port (default: as for other clients)",
     judged_by(judge_ws_authorization, "refused"), authorization_fields, omit_default},
    {"no_auth_user",
     as_text<&options::authorization, &auth::rules::over_websocket,
             &auth::listener_logins::no_auth_user>,
     "User of WebSocket clients without credentials"},
    {"user_cookie", as_text<&ws::user_cookie>, "Cookie with the user, for a CONNECT without one"},
    {"pass_cookie", as_text<&ws::pass_cookie>, "Cookie with the password, likewise"},
    {"token_cookie", as_text<&ws::token_cookie>, "Cookie with the token, likewise"},
    {"jwt_cookie", as_text<&ws::jwt_cookie>,
     "In operator mode, the cookie with the user token, likewise"},
    {"headers", read_by<read_ws_headers, &ws::headers>("block of texts"),
     "More headers for the response to an upgrade", judged_by(judge_ws_headers, "refused"),
     omit_default},
});

/// RFC 9110 5.1 and 5.5; the handshake's own headers and those of a body are not the operator's.
bool is_free_header(std::string_view name, std::string_view content) {
  constexpr std::string_view own = "sec-websocket-";
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  return !name.empty() && name.find_first_of(" :") == name.npos &&
         std::ranges::none_of(name, is_control) && std::ranges::none_of(content, is_control) &&
         !is_named("host content-length transfer-encoding connection upgrade nats-no-masking",
                   name) &&
         !is_named(own, name.substr(0, own.size()));
}

}  // namespace

constexpr option_table websocket_table{
    "WebSocket Options",
    "websocket",
    websocket_rows,
    refused_as("Websocket"),
    "ws",
    [](const options& of) { return of.websocket.port.has_value(); }};

result<> check_websocket(const options& run) {
  const ws& asked = run.websocket;
  if (!asked.port) return {};
  if (!asked.is_secure() && !asked.no_tls)
    return std::unexpected("websocket requires TLS configuration");
  for (std::size_t i = 0; i < asked.allowed_origins.size(); ++i)
    if (!is_origin_url(asked.allowed_origins[i]))
      return std::unexpected("unable to parse allowed origin " + std::to_string(i + 1) +
                             ": write SCHEME://HOST[:PORT]");
  for (const auto& [name, content] : asked.headers)
    if (!is_free_header(name, content))
      return std::unexpected("websocket: invalid header " + quoted(name) + " not allowed");
  return check_listener_logins(run.authorization, run.authorization.over_websocket, "websocket");
}

}  // namespace wirebird::config
