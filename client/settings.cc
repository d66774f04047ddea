#include "client/settings.hh"

#include "client/failure.hh"

#include <algorithm>
#include <random>

namespace wirebird::client {

namespace {

server_url parse_local_url(std::string_view text, transport over) {
  const std::size_t path = text.find('/');
  if (path == text.npos || (path > 0 && text[path - 1] != '@'))
    throw failure(cause::invalid,
                  "the URL of a Unix socket needs an absolute path, as in shm:///run/nats.sock");
  return {.user_info = std::string(text.substr(0, path > 0 ? path - 1 : 0)),
          .host = std::string(text.substr(path)),
          .over = over};
}

}  // namespace

server_url server_url::parse(std::string_view text) {
  std::string_view rest = text, scheme = "nats";
  if (const std::size_t end = rest.find("://"); end != rest.npos) {
    scheme = rest.substr(0, end);
    rest.remove_prefix(end + 3);
  }
  if (scheme == "unix") return parse_local_url(rest, transport::unix_socket);
  if (scheme == "shm") return parse_local_url(rest, transport::shared_memory);
  if (scheme != "nats" && scheme != "tls")
    throw failure(
        cause::invalid,
        "the URL of a server must begin with nats:// or tls://, or with unix:// or shm://");
  rest = rest.substr(0, rest.find('/'));
  const std::size_t at = rest.rfind('@');
  const std::string_view user_info = at == rest.npos ? "" : rest.substr(0, at);
  if (at != rest.npos) rest.remove_prefix(at + 1);
  const std::size_t colon = rest.rfind(':');
  const bool has_port = colon != rest.npos && rest.find(']', colon) == rest.npos;
  std::string_view host = rest.substr(0, has_port ? colon : rest.npos);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return {std::string(user_info), std::string(host),
          has_port ? std::string(rest.substr(colon + 1)) : "4222", scheme == "tls"};
}

std::vector<server_url> server_url::parse_list(std::string_view text) {
  // The password of a single URL may contain commas.
  const std::size_t comma = text.find(','), at = text.find('@');
  if (at != text.npos && comma < at && text.find(',', at) == text.npos &&
      text.find("://", comma) == text.npos)
    return {parse(text)};
  std::vector<server_url> all;
  while (!text.empty()) {
    std::string_view one = text.substr(0, text.find(','));
    text.remove_prefix(std::min(one.size() + 1, text.size()));
    one.remove_prefix(std::min(one.find_first_not_of(' '), one.size()));
    if (!one.empty()) all.push_back(parse(one.substr(0, one.find_last_not_of(' ') + 1)));
  }
  return all;
}

std::string server_url::text() const {
  if (is_local()) return (over == transport::shared_memory ? "shm://" : "unix://") + host;
  return (host.find(':') == host.npos ? host : '[' + host + ']') + ':' + port;
}

void connect_settings::complete_from(const connect_settings& lower) {
  const auto fill = [](auto& own, const auto& other) {
    if (own.empty()) own = other;
  };
  fill(servers, lower.servers);
  // Two sources that each name an identity are not mixed.
  if (!login.names_identity()) {
    const std::string password = login.password;
    login = lower.login;
    if (!password.empty()) login.password = password;
  } else if (!lower.login.names_identity() || lower.login.user == login.user) {
    fill(login.password, lower.login.password);
  }
  fill(tls.ca_file, lower.tls.ca_file);
  if (tls.cert_file.empty() || lower.tls.cert_file.empty()) fill(tls.key_file, lower.tls.key_file);
  fill(tls.cert_file, lower.tls.cert_file);
  tls_first = tls_first || lower.tls_first;
  fill(inbox_prefix, lower.inbox_prefix);
  fill(name, lower.name);
}

std::string connect_settings::new_inbox() const {
  return inbox_prefix + '.' + new_id();
}

std::string new_id() {
  constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::random_device random;
  std::uniform_int_distribution<std::size_t> any(0, digits.size() - 1);
  std::string id;
  for (int i = 0; i < 22; ++i) id += digits[any(random)];
  return id;
}

}  // namespace wirebird::client
