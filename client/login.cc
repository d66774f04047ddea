#include "client/login.hh"

#include "protocol/credentials/key_pair.hh"
#include "protocol/credentials/secret_file.hh"
#include "protocol/credentials/token.hh"
#include "protocol/json_writer.hh"
#include "protocol/percent_encoding.hh"

#include <stdexcept>
#include <string>
#include <utility>

namespace wirebird::client {

namespace {

void add_signature(protocol::json_object_writer& connect, const login_settings& login,
                   std::string_view nonce) {
  if (!login.creds_file.empty()) {
    try {
      const jwt::credentials read = jwt::parse_credentials(read_text(login.creds_file));
      connect.add_if_set("jwt", read.token);
      connect.add_if_set("sig", read.key.sign(nonce));
    } catch (const jwt::invalid_token& error) {
      throw std::runtime_error(login.creds_file + ": " + error.what());
    }
  } else if (!login.nkey_file.empty()) {
    const std::string text = read_text(login.nkey_file);
    // `nk` writes the public key on a second line, and a .creds file has the seed behind the token.
    constexpr std::size_t seed_size = 58;
    std::optional<jwt::key_pair> key;
    for (std::size_t at = 0; !key && (at = text.find("SU", at)) != text.npos; ++at)
      key = jwt::key_pair::from_seed(auth::key_role::user, text.substr(at, seed_size));
    if (!key) throw std::runtime_error(login.nkey_file + " holds no valid seed of a user (SU...)");
    connect.add_if_set("nkey", key->public_text());
    connect.add_if_set("sig", key->sign(nonce));
  } else {
    connect.add_if_set("jwt", login.bearer_token);
  }
}

void add_login(protocol::json_object_writer& connect, const login_settings& login,
               const server_url& server, std::string_view nonce) {
  const std::string_view in_url = server.user_info;
  if (const std::size_t colon = in_url.find(':'); colon != in_url.npos) {
    connect.add_if_set("user", protocol::percent_unescaped(in_url.substr(0, colon)));
    connect.add_if_set("pass", protocol::percent_unescaped(in_url.substr(colon + 1)));
  } else if (!in_url.empty()) {
    connect.add_if_set("auth_token", protocol::percent_unescaped(in_url));
  } else if (!login.user.empty() && !login.password.empty()) {
    connect.add_if_set("user", login.user);
    connect.add_if_set("pass", login.password);
  } else {
    connect.add_if_set("auth_token", login.token.empty() ? login.user : login.token);
  }
  add_signature(connect, login, nonce);
}

}  // namespace

std::string connect_line(const connect_settings& settings, const server_url& server,
                         const protocol::server_info& info, bool is_secure) {
  const client_profile& profile = settings.profile;
  protocol::json_object_writer options;
  options.add("verbose", false);
  options.add("pedantic", false);
  options.add("tls_required", is_secure);
  options.add_if_set("lang", profile.language);
  options.add_if_set("version", profile.version);
  options.add_if_set("name", settings.name);
  options.add("protocol", profile.takes_cluster_updates ? 1 : 0);
  options.add("headers", profile.takes_headers && info.headers);
  options.add("no_responders", profile.takes_no_responders && info.headers);
  if (!profile.takes_own_messages) options.add("echo", false);
  add_login(options, settings.login, server, info.nonce);
  return "CONNECT " + std::move(options).finish() + "\r\n";
}

}  // namespace wirebird::client
