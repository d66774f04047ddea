#include "control/daemon/gateway/outer_paths.hh"

#include "control/daemon/gateway/message.hh"
#include "control/registry/cluster_types.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::control::gateway {

namespace {

/// A service that heeds `X-Forwarded-Prefix` has added the prefix itself.
std::string with_prefix(std::string_view path, std::string_view prefix) {
  const bool has_prefix = path.substr(0, path.find_first_of("/?#", 1)) == prefix;
  return std::string(has_prefix ? "" : prefix).append(path);
}

host_port http_endpoint(std::string_view authority) {
  const host_port named = host_port::parse(authority);
  return named.port != 0 ? named : host_port::parse(std::string(authority) + ":80");
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

}  // namespace

std::string outer_location(std::string_view location, const proxied_request& of) {
  if (location.starts_with('/') && !location.starts_with("//"))
    return with_prefix(location, of.prefix);
  std::string_view rest = location;
  if (is_same_name(rest.substr(0, 5), "http:")) rest.remove_prefix(5);
  if (of.keeps_urls || !rest.starts_with("//")) return std::string(location);
  rest.remove_prefix(2);
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?#"));
  rest.remove_prefix(authority.size());
  const std::string path = std::string(rest.starts_with('/') ? "" : "/").append(rest);

  const host_port named = http_endpoint(authority), asked = http_endpoint(of.host);
  const bool has_asked_host = is_same_name(named.host, asked.host);
  // nginx combines the host that was asked for with the port on which it listens.
  const bool is_ours =
      has_asked_host && named.port == asked.port
          ? path.substr(0, path.find_first_of("?#")) == std::string(of.path) + '/'
          : named.port == of.instance_port && (has_asked_host || named.host == of.instance_host);
  return is_ours ? with_prefix(path, of.prefix) : std::string(location);
}

std::string outer_cookie(std::string_view cookie, std::string_view prefix) {
  std::string rewritten(cookie.substr(0, cookie.find(';')));
  for (std::string_view rest = cookie.substr(rewritten.size()); !rest.empty();) {
    const std::string_view attribute = rest.substr(0, rest.find(';', 1));  // begins with `;`
    rest.remove_prefix(attribute.size());
    const std::size_t equals = attribute.find('=');
    const bool is_path = equals != attribute.npos &&
                         is_same_name(without_blanks(attribute.substr(1, equals - 1)), "Path");
    const std::string_view path = is_path ? without_blanks(attribute.substr(equals + 1)) : "";
    if (path.starts_with('/') && path != "/")
      rewritten.append("; Path=").append(with_prefix(path, prefix));
    else
      rewritten += attribute;
  }
  return rewritten;
}

}  // namespace wirebird::control::gateway
