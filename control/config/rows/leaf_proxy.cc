// The block `proxy` of a leaf remote.
#include "control/config/host_port.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/types.hh"
#include "control/config/url.hh"

#include <utility>

namespace wirebird::config {

namespace {

/// No error repeats the text, which may contain a password.
std::optional<route_url> read_proxy_url(reading& to, const value& written) {
  const std::string text = to.text(written).value_or("");
  if (text.empty()) return std::nullopt;
  const url parts = parse_url(text);
  const auto address = split_host_port(parts.host);
  const bool is_https = parts.scheme == "https";
  if (!parts.error.empty() || (parts.scheme != "http" && !is_https) || !address ||
      address->host.empty()) {
    to.error(written.where, "invalid proxy URL: write http://HOST:PORT");
    return std::nullopt;
  }
  std::optional<route_url> made = read_link_url(to, written.where, text, "proxy");
  if (!made) return std::nullopt;
  if (address->port.value_or("").empty()) made->port = is_https ? 443 : 80;
  if (made->port == 0) to.error(written.where, "proxy URL has an invalid port");
  if (is_https) to.note("the proxy " + made->text + " is dialled without TLS, as by nats-server");
  return made;
}

}  // namespace

std::optional<http_proxy> read_leaf_proxy(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    if (!is_nothing(one.content) && !one.content.is_variable)
      to.error(one.content.where, "proxy must be a block: write { url: \"http://HOST:PORT\" }");
    return std::nullopt;
  }
  http_proxy made;
  std::optional<route_url> address;
  std::string user, password;
  for (const entry& each : *fields) {
    if (is_named("url", each.key))
      address = read_proxy_url(to, each.content);
    else if (is_named("username", each.key))
      read_text(to, each, user);
    else if (is_named("password", each.key))
      read_text(to, each, password);
    else if (is_named("timeout", each.key))
      read_deadline(to, each, made.timeout, http_proxy().timeout);
    else
      to.unknown(each);
  }
  if (!address) {
    to.without_effect(one, "it has no url, so the hub is dialled directly");
    return std::nullopt;
  }
  made.address = std::move(*address);
  if (!user.empty() || !password.empty()) {
    made.address.user = std::move(user);
    made.address.password = auth::secret(std::move(password));
  }
  if (made.address.user.empty() != made.address.password.empty())
    to.error(one.content.where,
             "proxy username and password must both be specified or both be empty");
  return made;
}

value leaf_proxy_value(const http_proxy& proxy, std::string password_variable) {
  return {map{{"url", *as_value(proxy.address.text)},
              {"username", *as_value(proxy.address.user)},
              {"password", secret_value(proxy.address.password, std::move(password_variable))},
              {"timeout", *as_value(proxy.timeout)}},
          {},
          false};
}

}  // namespace wirebird::config
