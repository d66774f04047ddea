// The block `proxy` of a leaf remote.
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/link_fields.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "protocol/url.hh"

#include <utility>

namespace wirebird::config {

struct proxy_draft {
  http_proxy proxy;
  std::optional<route_url> url;  ///< its login applies if the block has none
};

namespace {

/// No error repeats the text, which may contain a password.
std::optional<route_url> read_proxy_url(reading& to, const entry& one) {
  const std::string text = to.text(one.content).value_or("");
  if (text.empty()) return std::nullopt;
  const protocol::url parts = protocol::parse_url(text);
  const auto address = protocol::split_authority(parts.host);
  const bool is_https = parts.scheme == "https";
  if (!parts.error.empty() || (parts.scheme != "http" && !is_https) || !address.error.empty() ||
      address.host.empty()) {
    to.error(one.content.where, "invalid proxy URL: write http://HOST:PORT");
    return std::nullopt;
  }
  std::optional<route_url> parsed_url = read_link_url(to, one.content.where, text, "proxy url");
  if (!parsed_url) return std::nullopt;
  if (address.port.value_or("").empty()) parsed_url->port = is_https ? 443 : 80;
  if (parsed_url->port == 0) to.error(one.content.where, "proxy URL has an invalid port");
  return parsed_url;
}

value proxy_url_value(const route_url& of) {
  return {of.text};
}

value proxy_password_value(const auth::secret& of) {
  return secret_value(of, "LEAF_PROXY_PASSWORD_");
}

constexpr auto leaf_proxy_rows = rows_for<proxy_draft, &proxy_draft::proxy>({
    {"url", custom<read_proxy_url, proxy_url_value, &proxy_draft::url>("URL"),
     "The proxy, as http://host[:port] or, with TLS, https://host[:port]"},
    {"username", as_text<&http_proxy::address, &route_url::user>, "User for Basic authentication"},
    {"password",
     custom<read_secret, proxy_password_value, &http_proxy::address, &route_url::password>("text"),
     "Password of that user"},
    {"timeout", as_deadline<&http_proxy::timeout>,
     "Time to connect to the proxy, and for its response"},
    {"tls", as_tls<tls_use::remote_gateway, &http_proxy::tls>,
     "Certificates for an https proxy (default: trust the authorities of the system)", tls_fields},
});

}  // namespace

constexpr block_of<proxy_draft> leaf_proxy_fields("Leaf Proxy", leaf_proxy_rows);

std::optional<http_proxy> read_leaf_proxy(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    if (!is_nothing(one.content) && !one.content.is_variable)
      to.error(one.content.where, "proxy must be a block: write { url: \"http://HOST:PORT\" }");
    return std::nullopt;
  }
  proxy_draft draft;
  leaf_proxy_fields.read(to, *fields, draft);
  auto& [proxy, address] = draft;
  if (!address) {
    to.without_effect(one, "it has no url, so the hub is dialled directly");
    return std::nullopt;
  }
  if (!proxy.address.user.empty() || !proxy.address.password.empty()) {
    address->user = proxy.address.user;
    address->password = proxy.address.password;
  }
  const bool is_https = protocol::parse_url(address->text).scheme == "https";
  if (proxy.tls && !is_https)  // nats-server's words
    to.error(one.content.where, "proxy TLS configuration requires an https proxy URL, got: http");
  if (is_https && !proxy.tls) proxy.tls.emplace();
  proxy.address = std::move(*address);
  if (proxy.address.user.empty() != proxy.address.password.empty())
    to.error(one.content.where,
             "proxy username and password must both be specified or both be empty");
  return proxy;
}

value leaf_proxy_value(const http_proxy& proxy) {
  return leaf_proxy_fields.print({proxy, proxy.address});
}

}  // namespace wirebird::config
