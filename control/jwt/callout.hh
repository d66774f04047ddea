#pragma once

#include "control/jwt/claims.hh"
#include "control/jwt/keys.hh"
#include "dataplane/auth/login.hh"
#include "protocol/server_description.hh"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

/// The messages of an auth callout, without any I/O.
namespace wirebird::jwt {

/// The private keys of a server, which are new at each start.
struct server_keys {
  key_pair signing = key_pair::generate(auth::key_role::server);  ///< its public half is the id
  curve_pair curve = curve_pair::generate();
};

/// What a request says about the server.
struct callout_server : protocol::server_description {
  server_keys keys;
};

/// One request to a service.
struct callout {
  std::string issuer;  ///< the key that is expected to sign the response and the user token
  /// In operator mode, the account of the service; null otherwise.
  std::shared_ptr<const auth::account_logins> account;
  std::optional<auth::public_key> xkey;
  std::string user_key = random_user_key();  ///< binds the response to this request
  bool allows_unencrypted_response = false;  ///< despite `xkey`
};

struct callout_message {
  std::string headers;  ///< the whole block; empty without encryption
  std::string body;
};

/// `sentinel`: in operator mode, what the client has logged in with; null otherwise.
result<callout_message> write_request(const callout&, const callout_server&,
                                      const auth::login_question&,
                                      const auth::token_login* sentinel, unix_seconds now,
                                      unix_seconds expires);

/// Checks that the response belongs to the request, and that the service may issue its user token.
/// returns: that token, still to be given to admit_callout_user(); or the service's own error.
result<user_claims> read_response(const callout&, const server_keys&, std::string_view body,
                                  unix_seconds now);

/// returns: the name that a client claims; never a secret.
[[nodiscard]] std::string claimed_user(const auth::login_question&,
                                       const auth::token_login* sentinel);

}  // namespace wirebird::jwt
