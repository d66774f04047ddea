#include "control/jwt/callout.hh"

#include "control/jwt/decoding.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::jwt {

namespace {

void add_server(protocol::json_object_writer& out, const callout_server& server, bool encrypts) {
  out.begin_object("server_id");
  out.add("name", server.name);
  out.add("host", server.host);
  out.add("id", server.keys.signing.public_text());
  out.add_unless_empty("version", server.version);
  out.add_unless_empty("cluster", server.cluster);
  out.add_if_set("tags", server.tags);
  if (encrypts) out.add("xkey", server.keys.curve.public_text());
  out.end_object();
}

void add_client(protocol::json_object_writer& out, const auth::login_question& asked,
                const auth::token_login* sentinel) {
  const bool is_leaf = (asked.kind & (auth::leafnode | auth::leafnode_websocket)) != 0;
  out.begin_object("client_info");
  out.add("host", to_string(asked.from));
  out.add("id", asked.client);
  out.add_unless_empty("user", claimed_user(asked, sentinel));
  out.add_unless_empty("name", asked.details.name);
  if (sentinel != nullptr) {
    out.add_if_set("tags", sentinel->tags);
    out.add_unless_empty("name_tag", sentinel->name);
  }
  out.add("kind", is_leaf ? "Leafnode" : "Client");
  if (!is_leaf) out.add("type", auth::client_type_of(asked.kind));
  out.add_unless_empty("mqtt_id", asked.mqtt_id);
  if (!asked.said.signature.empty()) out.add_unless_empty("nonce", asked.nonce);
  out.end_object();
}

void add_connect_options(protocol::json_object_writer& out, const auth::login_question& asked) {
  out.begin_object("connect_opts");
  out.add_unless_empty("jwt", asked.said.jwt.reveal());
  out.add_unless_empty("nkey", asked.said.nkey);
  out.add_unless_empty("sig", asked.said.signature);
  out.add_unless_empty("auth_token", asked.said.token.reveal());
  out.add_unless_empty("user", asked.said.user);
  out.add_unless_empty("pass", asked.said.password.reveal());
  out.add_unless_empty("name", asked.details.name);
  out.add_unless_empty("lang", asked.details.lang);
  out.add_unless_empty("version", asked.details.version);
  out.add("protocol", asked.details.protocol);
  out.end_object();
}

void add_tls(protocol::json_object_writer& out, const auth::client_details& of) {
  if (of.tls_version.empty()) return;
  out.begin_object("client_tls");
  out.add("version", of.tls_version);
  out.add_unless_empty("cipher", of.tls_cipher);
  if (!of.certificates.empty()) {
    std::string chains = "[";
    for (const std::string& each : of.certificates) {
      chains += chains.size() == 1 ? '[' : ',';
      protocol::append_json_string(chains, each);
    }
    out.add_json("verified_chains", chains + "]]");
  }
  out.end_object();
}

/// The text of a service goes into the log and into an event.
std::string one_short_line(std::string text) {
  constexpr std::size_t bytes_max = 512;
  text.resize(std::min(text.size(), bytes_max));
  std::ranges::replace_if(
      text, [](char letter) { return static_cast<unsigned char>(letter) < ' '; }, ' ');
  return text;
}

/// A token begins with the encoding of `{"`.
bool is_encrypted_response(const callout& of, std::string_view body) noexcept {
  return of.xkey && !body.starts_with("eyJ");
}

response_claims open_response(const callout& of, const server_keys& keys, std::string_view body) {
  require(!body.empty(), "Auth callout violation: the response is empty");
  const bool is_encrypted = is_encrypted_response(of, body);
  require(is_encrypted || !of.xkey || of.allows_unencrypted_response,
          "Auth callout violation: the response is not encrypted, which needs "
          "allow_unencrypted_callout_responses: true");
  std::optional<std::string> opened;
  if (of.xkey && is_encrypted) {
    opened = keys.curve.open(body, *of.xkey);
    require(opened.has_value(), "Auth callout violation: the response cannot be decrypted");
  }
  auto response = decode_response(opened ? *opened : body);
  if (!response) throw invalid_token("Auth callout response not valid: " + response.error());
  return std::move(*response);
}

void check_issuer(const callout& of, const user_claims& user) {
  if (of.account == nullptr) {
    require(user.issuer_account.empty(),
            "Auth callout violation: issuer_account is only valid in operator mode");
    require(user.issuer == of.issuer, "Wrong issuer for auth callout response:", user.issuer);
    return;
  }
  const auto is_target = [&user](const std::string& one) {
    return one == "*" || one == user.account();
  };
  require(user.account() == of.issuer ||
              std::ranges::any_of(of.account->callout->allowed_accounts, is_target),
          "Auth callout violation: allowed_accounts does not have the account", user.account());
}

}  // namespace

std::string claimed_user(const auth::login_question& asked, const auth::token_login* sentinel) {
  if (auth::read_nkey(auth::key_role::user, asked.said.nkey)) return asked.said.nkey;
  if (!asked.said.user.empty()) return asked.said.user;
  if (sentinel != nullptr) return sentinel->key;
  return asked.said.token.empty() ? "" : "[REDACTED]";
}

result<callout_message> write_request(const callout& of, const callout_server& server,
                                      const auth::login_question& asked,
                                      const auth::token_login* sentinel, unix_seconds now,
                                      unix_seconds expires) {
  protocol::json_object_writer out;
  out.add("aud", "nats-authorization-request");
  out.add("exp", expires);
  out.add("jti", std::string_view(of.user_key).substr(2, 52));
  out.add("iat", now);
  out.add("iss", server.keys.signing.public_text());
  out.add("sub", of.issuer);
  out.begin_object("nats");
  add_server(out, server, of.xkey.has_value());
  out.add("user_nkey", of.user_key);
  add_client(out, asked, sentinel);
  add_connect_options(out, asked);
  add_tls(out, asked.details);
  out.add("type", "authorization_request");
  out.add("version", 2);
  out.end_object();
  std::string token = server.keys.signing.encode(std::move(out).finish());
  if (!of.xkey) return callout_message{{}, std::move(token)};
  std::optional<std::string> sealed = server.keys.curve.seal(token, *of.xkey);
  if (!sealed) return std::unexpected("The xkey of the auth callout is a weak key");
  return callout_message{
      "NATS/1.0\r\nNats-Server-Xkey: " + server.keys.curve.public_text() + "\r\n\r\n",
      std::move(*sealed)};
}

result<user_claims> read_response(const callout& of, const server_keys& keys, std::string_view body,
                                  unix_seconds now) {
  return decode_with<user_claims>([&](user_claims& user) {
    const response_claims response = open_response(of, keys, body);
    if (const std::string_view error = response.time_error(now); !error.empty())
      throw invalid_token("Auth callout response not valid: " + std::string(error));
    require(response.subject == of.user_key,
            "Auth callout violation: the response is not for the expected user");
    require(response.audience == keys.signing.public_text(),
            "Auth callout violation: the response is not for this server");
    if (!response.error.empty())
      throw invalid_token("Auth callout service returned an error: " +
                          one_short_line(response.error));
    // An encrypted response has already proved its sender.
    require(is_encrypted_response(of, body) || response.issuer == of.issuer ||
                (of.account != nullptr && of.account->find_signing_key(response.issuer) != nullptr),
            "Auth callout signing key is unknown:", response.issuer);

    auto issued = decode_user(response.user_token);
    const std::string error = issued ? std::string(issued->time_error(now)) : issued.error();
    if (!error.empty()) throw invalid_token("User JWT of the auth callout not valid: " + error);
    user = std::move(*issued);
    require(user.subject == of.user_key,
            "Auth callout violation: the user JWT is not for the expected user");
    check_issuer(of, user);
  });
}

}  // namespace wirebird::jwt
