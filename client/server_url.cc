#include "client/server_url.hh"

#include "client/failure.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <utility>

#include <arpa/inet.h>

namespace wirebird::client {

namespace {

constexpr std::string_view escape_advice = "in a login, write / as %2F and a comma as %2C";

[[noreturn]] void reject_url(std::string_view reason, std::string_view advice = {}) {
  std::string text(reason);
  if (!advice.empty()) text.append("; ").append(advice);
  throw failure(cause::invalid, text);
}

std::string_view trimmed(std::string_view text) {
  for (std::size_t before = 0; std::exchange(before, text.size()) != text.size();) {
    for (const std::string_view blank : {" ", "\t", "\r", "\n", "\v", "\f", "\u00a0", "\ufeff"}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

server_url parse_local_url(const protocol::url_parts& parts, transport over) {
  if (!parts.authority.empty() || !parts.rest.starts_with('/'))
    reject_url("needs an absolute path, as in shm:///run/nats.sock");
  return {.user_info = std::string(parts.login.value_or("")),
          .host = std::string(parts.rest),
          .over = over};
}

std::string checked_port(std::string_view digits) {
  if (digits.empty()) return "4222";
  std::uint16_t number = 0;
  if (std::from_chars(digits.begin(), digits.end(), number).ptr != digits.end() || number == 0)
    reject_url("needs a port between 1 and 65535", escape_advice);
  return std::to_string(number);
}

std::string checked_host(const protocol::authority& parts) {
  if (parts.host.empty() && parts.port.value_or("").empty())
    reject_url("needs a host", "the path of a socket needs unix:// or shm:// in front");
  if (parts.host == "." || parts.host == "..")
    reject_url("needs a host or an absolute path, as in shm:///run/nats.sock");
  std::string host(parts.host.empty() ? "localhost" : parts.host);
  const auto is_allowed = [is_address = is_ip_address(host)](unsigned char each) {
    return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
           (each >= '0' && each <= '9') || each == '.' || each == '-' || each == '_' ||
           each >= 0x80 || (is_address && (each == ':' || each == '%'));
  };
  if (!std::ranges::all_of(host, is_allowed))
    reject_url("has an invalid host", "commas separate URLs, and brackets enclose IPv6 addresses");
  // RFC 6874 escapes the percent sign in front of a zone.
  if (const std::size_t zone = host.find("%25"); zone != host.npos && zone + 3 < host.size())
    host.erase(zone + 1, 2);
  return host;
}

/// Unlike Go, this takes any character in a login but the slash, and in the path of a socket.
server_url parse_server_url(std::string_view text) {
  const protocol::url_parts parts = protocol::split_url(text);
  const std::string scheme = parts.scheme.value_or("nats");
  if (scheme == "unix") return parse_local_url(parts, transport::unix_socket);
  if (scheme == "shm") return parse_local_url(parts, transport::shared_memory);
  if (scheme != "nats" && scheme != "tcp" && scheme != "tls")
    reject_url("must begin with nats:// or tls://, or with unix:// or shm://");
  if (parts.rest.contains('@')) reject_url("has an @ behind its host", escape_advice);
  if (!parts.scheme && parts.authority.ends_with(':') && parts.rest.starts_with('/'))
    reject_url("has too few slashes", "write SCHEME://HOST:PORT, unix:///PATH or shm:///PATH");
  const protocol::authority server = protocol::split_authority(parts.authority);
  return {std::string(parts.login.value_or("")), checked_host(server),
          checked_port(server.port.value_or("")), scheme == "tls"};
}

/// Whether the two entries also read as one URL whose login has a comma, as `a,b@c` and `a@b,c@d`
/// do. The first host would then be a part of a secret, which no name server and no error may see.
bool may_be_one_url(const server_url& first, const server_url& second, bool second_has_scheme) {
  return !second_has_scheme && !second.user_info.empty() && second.user_info != first.user_info &&
         !first.is_local() && first.host != "localhost" && !is_ip_address(first.host);
}

}  // namespace

bool is_ip_address(const std::string& host) {
  in6_addr ignored{};
  return inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
         inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &ignored) == 1;
}

server_url server_url::parse(std::string_view text, std::size_t position) {
  try {
    return parse_server_url(trimmed(text));
  } catch (const failure& why) {
    throw failure(cause::invalid, "server URL " + std::to_string(position) + ' ' + why.what());
  }
}

std::vector<server_url> server_url::parse_list(std::string_view text, std::vector<server_url> all) {
  const std::size_t earlier = all.size();
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view entry = trimmed(std::string_view(part));
    if (entry.empty()) continue;
    server_url url = parse(entry, all.size() + 1);
    if (all.size() > earlier &&
        may_be_one_url(all.back(), url, protocol::split_url(entry).scheme.has_value()))
      reject_url("server URL " + std::to_string(all.size() + 1) + " has a login but no scheme",
                 "begin it with nats://, or write a comma in a login as %2C");
    all.push_back(std::move(url));
  }
  if (std::ranges::any_of(all, &server_url::demands_tls))
    for (server_url& each : all) each.demands_tls = true;
  return all;
}

std::string server_url::text() const {
  if (is_local()) {
    // A path may contain an @, but an unescaped slash in a login has the same effect.
    const std::size_t at = host.rfind("@/");
    return (over == transport::shared_memory ? "shm://" : "unix://") +
           (at == host.npos ? host : "..." + host.substr(at));
  }
  return (host.contains(":") ? '[' + host + ']' : host) + ':' + port;
}

}  // namespace wirebird::client
