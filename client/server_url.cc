#include "client/server_url.hh"

#include "client/failure.hh"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <arpa/inet.h>

namespace wirebird::client {

namespace {

constexpr std::string_view default_port = "4222";
constexpr std::string_view escape_advice = "in a login, write / as %2F and a comma as %2C";

[[noreturn]] void reject_url(std::string_view reason, std::string_view advice = {}) {
  std::string text = "the URL of a server " + std::string(reason);
  if (!advice.empty()) text.append("; ").append(advice);
  throw failure(cause::invalid, text);
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != text.npos;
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

/// The parts of a TCP URL, which are not checked yet.
struct url_parts {
  std::string scheme = "nats";
  std::string_view after_scheme, login, host, port, path;

  explicit url_parts(std::string_view text) {
    if (const std::size_t end = text.find("://"); end != text.npos) {
      scheme = text.substr(0, end);
      for (char& each : scheme)
        if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
      text.remove_prefix(end + 3);
    }
    after_scheme = text;
    host = text.substr(0, text.find('/'));
    path = text.substr(host.size());
    if (const std::size_t at = host.rfind('@'); at != host.npos) {
      login = host.substr(0, at);
      host.remove_prefix(at + 1);
    }
    host = host.substr(0, host.find_first_of("?#"));
    if (const std::size_t colon = host.rfind(':');
        colon != host.npos && host.find(']', colon) == host.npos) {
      port = host.substr(colon + 1);
      host = host.substr(0, colon);
    }
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  }

  /// Whether the host and the port cannot be mistaken for the beginning of a login.
  [[nodiscard]] bool is_clearly_a_server() const {
    return host == "localhost" || is_ip_address(std::string(host)) ||
           (port == default_port && contains(host, "."));
  }
};

server_url parse_local_url(std::string_view text, transport over) {
  const std::size_t start = text.find('/');
  if (start == text.npos || (start > 0 && text[start - 1] != '@'))
    throw failure(cause::invalid,
                  "the URL of a Unix socket needs an absolute path, as in shm:///run/nats.sock");
  const std::string_view path = text.substr(start);
  return {.user_info = std::string(text.substr(0, start > 0 ? start - 1 : 0)),
          .host = std::string(path),
          .over = over,
          .may_be_secret = contains(path, "@/") ||
                           (contains(path, "@") && path.find_first_of(",: ") != path.npos)};
}

std::string checked_port(std::string_view digits) {
  if (digits.empty()) return std::string(default_port);
  std::uint16_t number = 0;
  if (std::from_chars(digits.begin(), digits.end(), number).ptr != digits.end() || number == 0)
    reject_url("needs a port between 1 and 65535", escape_advice);
  return std::to_string(number);
}

std::string checked_host(const url_parts& parts) {
  if (parts.host.empty() && parts.port.empty())
    reject_url("needs a host", "the path of a socket needs unix:// or shm:// in front");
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

/// An @ follows the host and the port, so these may be the beginning of a login. With a port, the
/// name that is looked up is at worst that of a user. Without one, it may be part of a token.
void protect_possible_secret(server_url& url, const url_parts& parts, bool may_be_token) {
  if (url.is_local() || parts.is_clearly_a_server()) return;
  if (may_be_token && parts.port.empty())
    reject_url("is ambiguous without a port, because an @ follows it", escape_advice);
  url.may_be_secret = true;
}

/// The login of a single URL may contain commas.
bool is_single_url(std::string_view text) {
  const std::size_t comma = text.find(','), at = text.find('@');
  return at != text.npos && comma < at && text.find(',', at) == text.npos &&
         text.find("://", comma) == text.npos &&
         !url_parts(trimmed(text.substr(0, comma))).is_clearly_a_server();
}

}  // namespace

bool is_ip_address(const std::string& host) {
  in6_addr ignored{};
  return inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
         inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &ignored) == 1;
}

server_url server_url::parse(std::string_view text) {
  const url_parts parts(trimmed(text));
  if (parts.scheme == "unix") return parse_local_url(parts.after_scheme, transport::unix_socket);
  if (parts.scheme == "shm") return parse_local_url(parts.after_scheme, transport::shared_memory);
  if (parts.scheme != "nats" && parts.scheme != "tcp" && parts.scheme != "tls")
    reject_url("must begin with nats:// or tls://, or with unix:// or shm://");
  if (parts.host == "." || parts.host == "..") return parse_local_url("", transport::unix_socket);
  server_url url{std::string(parts.login), checked_host(parts), checked_port(parts.port),
                 parts.scheme == "tls"};
  if (contains(parts.path, "@")) protect_possible_secret(url, parts, true);
  return url;
}

std::vector<server_url> server_url::parse_list(std::string_view text) {
  if (is_single_url(text)) return {parse(text)};
  std::vector<server_url> all;
  // From the back, so that each URL is read with the login that it may be a part of.
  std::optional<std::string_view> later_login;
  while (!text.empty()) {
    const std::size_t comma = text.rfind(',');
    const std::string_view one = trimmed(comma == text.npos ? text : text.substr(comma + 1));
    text = text.substr(0, comma == text.npos ? 0 : comma);
    if (one.empty()) continue;
    const url_parts parts(one);
    all.push_back(parse(one));
    if (later_login && (parts.login.empty() || parts.login != *later_login))
      protect_possible_secret(all.back(), parts,
                              parts.login.empty() && !contains(*later_login, ":"));
    if (contains(one, "://"))
      later_login.reset();
    else if (contains(one, "@"))
      later_login = parts.login;
  }
  std::ranges::reverse(all);
  share_tls_demand(all);
  return all;
}

std::string server_url::text() const {
  if (may_be_secret) return "the server of an ambiguous URL (" + std::string(escape_advice) + ')';
  if (is_local()) return (over == transport::shared_memory ? "shm://" : "unix://") + host;
  return (contains(host, ":") ? '[' + host + ']' : host) + ':' + port;
}

void share_tls_demand(std::span<server_url> urls) noexcept {
  if (std::ranges::any_of(urls, &server_url::demands_tls))
    for (server_url& each : urls) each.demands_tls = true;
}

}  // namespace wirebird::client
