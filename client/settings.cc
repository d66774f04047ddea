#include "client/settings.hh"

#include <random>

namespace wirebird::client {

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
