#include "client/server_url.hh"

#include "client/failure.hh"
#include "protocol/authority.hh"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <sstream>
#include <utility>

#include <arpa/inet.h>
#include <strings.h>

namespace wirebird::client {

namespace {

constexpr std::string_view default_port = "4222";
constexpr std::string_view escape_advice = "in a login, write / as %2F and a comma as %2C";

[[noreturn]] void reject_url(std::string_view reason, std::string_view advice = {}) {
  std::string text = "the URL of a server " + std::string(reason);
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
    const auto server = protocol::split_authority(host.substr(0, host.find_first_of("?#")));
    host = server.host;
    port = server.port;
  }

  [[nodiscard]] bool is_tcp() const {
    return scheme == "nats" || scheme == "tcp" || scheme == "tls";
  }
  /// Generated secrets have capitals, which are rare in host names.
  [[nodiscard]] bool has_capitals() const {
    return std::ranges::any_of(host, [](char each) { return each >= 'A' && each <= 'Z'; });
  }
  /// Whether the host and the port cannot be mistaken for the beginning of a login.
  [[nodiscard]] bool is_clearly_a_server() const {
    return host == "localhost" || is_ip_address(std::string(host)) ||
           (port == default_port && host.contains("."));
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
          .may_be_secret = path.contains("@/") ||
                           (path.contains("@") && path.find_first_of(",: ") != path.npos)};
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

bool is_in_hosts_file(const std::string& name) {
  std::ifstream file("/etc/hosts");
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    for (std::string word; words >> word;)
      if (strcasecmp(word.c_str(), name.c_str()) == 0) return true;
  }
  return false;
}

/// An @ follows the host and the port, so these may be a part of a login, and no error shows them.
/// The syntax cannot tell. A likely secret is refused, so that no name server sees it. With a port,
/// the name is at worst that of a user.
void protect_possible_secret(server_url& url, const url_parts& parts, bool is_likely) {
  if (url.is_local() || parts.is_clearly_a_server()) return;
  if (is_likely && parts.port.empty() && !is_in_hosts_file(url.host))
    reject_url("is ambiguous without a port, because an @ follows it", escape_advice);
  url.may_be_secret = true;
}

/// In `a/b@c`: whether `c` looks more like a server than `a` does.
bool is_likely_cut_by_slash(const url_parts& parts) {
  const url_parts rest(parts.path.substr(parts.path.rfind('@') + 1));
  return parts.has_capitals() || !rest.port.empty() || rest.is_clearly_a_server() ||
         (!parts.host.contains(".") && (rest.host.contains(".") || !parts.login.empty()));
}

using url_texts = std::span<const std::string_view>;

/// If the first entry is the beginning of a login with commas, the index of its end; else 0.
std::size_t possible_login_end(url_texts entries) {
  for (std::size_t i = 1; i < entries.size() && !entries[i].contains("://"); ++i)
    if (entries[i].contains("@")) return i;
  return 0;
}

server_url parse_first_entry(url_texts entries) {
  server_url url = server_url::parse(entries[0]);
  const std::size_t end = possible_login_end(entries);
  const url_parts parts(entries[0]), later(entries[end]);
  if (end == 0 || (!parts.login.empty() && parts.login == later.login)) return url;
  // The rest of a secret reads as a token. Lists seldom mix passwords with tokens, or begin every
  // URL with a scheme except the one that has the token.
  const bool ends_url = end + 1 == entries.size() || entries[end + 1].contains("://");
  const bool is_unusual = parts.login.empty()
                              ? parts.has_capitals() || (ends_url && entries[0].contains("://"))
                              : parts.login.contains(":");
  const bool is_domain = parts.host.contains(".") && !parts.has_capitals();
  protect_possible_secret(url, parts, is_unusual && !is_domain && !later.login.contains(":"));
  return url;
}

std::vector<std::string_view> split_at_commas(std::string_view text) {
  std::vector<std::string_view> entries;
  while (!text.empty()) {
    const std::string_view one = text.substr(0, text.find(','));
    text.remove_prefix(std::min(one.size() + 1, text.size()));
    if (!trimmed(one).empty()) entries.push_back(trimmed(one));
  }
  return entries;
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
  if (!parts.is_tcp()) reject_url("must begin with nats:// or tls://, or with unix:// or shm://");
  if (parts.host == "." || parts.host == "..") return parse_local_url("", transport::unix_socket);
  server_url url{std::string(parts.login), checked_host(parts), checked_port(parts.port),
                 parts.scheme == "tls"};
  if (parts.path.contains("@")) protect_possible_secret(url, parts, is_likely_cut_by_slash(parts));
  return url;
}

std::vector<server_url> server_url::parse_list(std::string_view text) {
  if (is_single_url(text)) return {parse(text)};
  std::vector<server_url> all;
  const std::vector<std::string_view> entries = split_at_commas(text);
  std::size_t login_end = 0;  // the entries up to here may continue the login of an unusable one
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const url_texts rest = url_texts(entries).subspan(i);
    const url_parts parts(entries[i]);
    try {
      server_url url = parse_first_entry(rest);
      if (i < login_end && parts.login.empty()) protect_possible_secret(url, parts, true);
      all.push_back(std::move(url));
    } catch (const failure& why) {
      if (!parts.is_tcp()) throw;
      all.push_back({.host = "?", .demands_tls = parts.scheme == "tls", .defect = why.what()});
      login_end = i + possible_login_end(rest) + 1;
    }
  }
  share_tls_demand(all);
  return all;
}

std::string server_url::text() const {
  if (may_be_secret) return "the server of an ambiguous URL (" + std::string(escape_advice) + ')';
  if (is_local()) return (over == transport::shared_memory ? "shm://" : "unix://") + host;
  return (host.contains(":") ? '[' + host + ']' : host) + ':' + port;
}

const server_url& first_usable(std::span<const server_url> urls) {
  for (const server_url& each : urls)
    if (each.defect.empty()) return each;
  throw failure(cause::invalid, urls.empty() ? "the list of URLs is empty" : urls.front().defect);
}

void share_tls_demand(std::span<server_url> urls) noexcept {
  if (std::ranges::any_of(urls, &server_url::demands_tls))
    for (server_url& each : urls) each.demands_tls = true;
}

}  // namespace wirebird::client
