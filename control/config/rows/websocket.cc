#include "control/config/rows/websocket.hh"

#include "control/config/rows/address.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "control/config/url.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <tuple>
#include <utility>

namespace wirebird::config {

namespace {

using ws = websocket_options;

void read_ws_port(reading& to, const entry& one) {
  if (const auto number = to.integer(one.content))
    store_optional_port(to, one, *number, to.into.websocket.port);
}

void read_ws_listen(reading& to, const entry& one) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host && !address->host->empty()) to.into.websocket.host = *address->host;
  store_optional_port(to, one, address->port, to.into.websocket.port);
}

std::optional<value> ws_port(const options& of) {
  return optional_port_value(of.websocket.port);
}

void read_ws_tls(reading& to, const entry& one) {
  const auto& block = to.into.websocket.tls = read_tls_block(to, one, tls_use::websocket);
  if (block && block->maps_users) to.into.authorization.kinds_by_certificate |= auth::websocket;
}

std::optional<value> ws_tls(const options& of) {
  return tls_value(of.websocket.tls);
}

void judge_ws_tls(reload_plan& plan, const options& now, const options& next) {
  if (!now.websocket.tls && next.websocket.tls) return plan.refuse_change("Websocket", "ws", "wss");
  judge_tls_block(plan, "websocket tls", now.websocket.tls, next.websocket.tls);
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
  std::ranges::sort(to.into.websocket.allowed_origins);  // another order is no change for a reload
}

void read_ws_headers(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  for (const entry& each : *fields)
    if (const auto content = to.text(each.content))
      to.into.websocket.headers.emplace_back(each.key, *content);
}

std::optional<value> ws_headers(const options& of) {
  if (of.websocket.headers.empty()) return std::nullopt;
  map fields;
  for (const auto& [name, content] : of.websocket.headers)
    fields.push_back({name, {content, {}, false}});
  return value{std::move(fields), {}, false};
}

void judge_ws_headers(reload_plan& plan, const options& now, const options& next) {
  if (now.websocket.headers != next.websocket.headers && plan.refusal.empty())
    plan.refusal = "config reload not supported for Websocket: its headers have changed";
}

void read_ws_authorization(reading& to, const entry& one) {
  read_listener_logins(to, one, "websocket", to.into.authorization.over_websocket);
}

std::optional<value> ws_authorization(const options& of) {
  const auth::listener_logins& logins = of.authorization.over_websocket;
  map fields;
  if (logins.timeout != duration::zero()) fields.push_back({"timeout", *as_value(logins.timeout)});
  if (!logins.token.empty())
    fields.push_back({"token", secret_value(logins.token, "WEBSOCKET_TOKEN")});
  if (!logins.holder.name.empty()) {
    fields.push_back({"user", *as_value(logins.holder.name)});
    fields.push_back({"password", secret_value(logins.holder.password, "WEBSOCKET_PASSWORD")});
  }
  if (fields.empty()) return std::nullopt;
  return value{std::move(fields), {}, false};
}

void judge_ws_authorization(reload_plan& plan, const options& now, const options& next) {
  const auto all = [](const options& of) {
    const auth::listener_logins& logins = of.authorization.over_websocket;
    return std::tuple(logins.holder.name, logins.holder.password.reveal(), logins.token.reveal(),
                      logins.timeout);
  };
  if (all(now) != all(next) && plan.refusal.empty())
    plan.refusal = "config reload not supported for Websocket: its authorization has changed";
}

constexpr option ws_row(std::string_view names, value_type type, std::string_view help,
                        reload_rule reload = refused_as("Websocket")) noexcept {
  return {names, "", "", type, reload, help};
}

constexpr std::array websocket_table{
    ws_row("host net", as_text<&options::websocket, &ws::host>, "Address for WebSocket clients"),
    ws_row("port", {"port; 0: none; -1: any free one", flag_kind::number, read_ws_port, ws_port},
           "Port for WebSocket clients"),
    ws_row("listen", {"host:port or port", flag_kind::text, read_ws_listen}, "Host and port in one",
           stateless),
    ws_row("advertise", as_text<&options::websocket, &ws::advertise>,
           "Host and port to advertise to WebSocket clients and the dashboard"),
    ws_row("tls", {"block: see --help_tls", flag_kind::text, read_ws_tls, ws_tls},
           "TLS on this port", judged_by(judge_ws_tls, "changes, but cannot come or go")),
    ws_row("no_tls", as_boolean<&options::websocket, &ws::no_tls>, "Serve WebSocket without TLS"),
    ws_row("proxy_protocol", as_boolean<&options::websocket, &ws::proxy_protocol>,
           "Expect a PROXY protocol header from proxy_protocol_trusted on this port"),
    ws_row("same_origin", as_boolean<&options::websocket, &ws::same_origin>,
           "A browser's page must come from the host and port that it connects to"),
    ws_row("allowed_origins allowed_origin allow_origins allow_origin origins origin",
           {"URL or list of URLs", flag_kind::text, read_origins,
            current<&options::websocket, &ws::allowed_origins>},
           "A browser's page must come from one of these (default: from anywhere)"),
    ws_row("compression compress", as_boolean<&options::websocket, &ws::compression>,
           "Agree to permessage-deflate"),
    ws_row("handshake_timeout", as_seconds_or_duration<&options::websocket, &ws::handshake_timeout>,
           "Time for the HTTP request (0: 10s)"),
    ws_row("ping_interval", as_seconds_or_duration<&options::websocket, &ws::ping_interval>,
           "Time between PINGs (0: as for other clients)"),
    ws_row("authorization authentication",
           {"block: user, password, token, timeout", flag_kind::text, read_ws_authorization,
            ws_authorization},
           "The login on this port (default: as for other clients)",
           judged_by(judge_ws_authorization, "refused")),
    ws_row("no_auth_user",
           as_text<&options::authorization, &auth::rules::over_websocket,
                   &auth::listener_logins::no_auth_user>,
           "User of WebSocket clients without credentials"),
    ws_row("user_cookie", as_text<&options::websocket, &ws::user_cookie>,
           "Cookie with the user, for a CONNECT without one"),
    ws_row("pass_cookie", as_text<&options::websocket, &ws::pass_cookie>,
           "Cookie with the password, likewise"),
    ws_row("token_cookie", as_text<&options::websocket, &ws::token_cookie>,
           "Cookie with the token, likewise"),
    ws_row("jwt_cookie", as_text<&options::websocket, &ws::jwt_cookie>,
           "In operator mode, the cookie with the user token, likewise"),
    ws_row("headers", {"block of texts", flag_kind::text, read_ws_headers, ws_headers},
           "More headers for the response to an upgrade", judged_by(judge_ws_headers, "refused")),
};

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

std::span<const option> websocket_rows() noexcept {
  return websocket_table;
}

std::string websocket_conflict(const options& run) {
  const ws& asked = run.websocket;
  if (!asked.port) return "";
  if (!asked.is_secure() && !asked.no_tls) return "websocket requires TLS configuration";
  for (const std::string& each : asked.allowed_origins)
    if (const url read = parse_url(each);
        read.scheme.empty() || read.host.empty() || !read.error.empty())
      return "unable to parse allowed origin: " + quoted(each) + " is not SCHEME://HOST[:PORT]";
  for (const auto& [name, content] : asked.headers)
    if (!is_free_header(name, content))
      return "websocket: invalid header " + quoted(name) + " not allowed";
  const auth::rules& all = run.authorization;
  if (!all.over_websocket.has_credentials() || all.users.empty() || all.single_user) return "";
  return std::string("websocket authentication ") +
         (all.over_websocket.token.empty() ? "username" : "token") +
         " not compatible with presence of users/nkeys";
}

}  // namespace wirebird::config
