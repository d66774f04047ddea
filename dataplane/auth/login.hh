#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/address.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// Questions of workers about logins, and the answers. Plain data; any thread.
namespace wirebird::auth {

/// Where a connection was accepted. Each kind has a decision of its own in authenticator::judge(),
/// and what one of them permits another does not inherit.
enum class listener_kind : std::uint8_t {
  client,
  route,  ///< always refused here: agent/cluster checks routes
  leaf,
};

/// Credentials from CONNECT; missing ones are empty.
struct credentials {
  std::string user;
  secret password;
  secret token;
  std::string nkey;
  std::string signature;  ///< of the nonce, base64
  secret jwt{};
  std::string proxy_signature{};  ///< of the nonce too

  /// `no_auth_user` is for clients without any.
  [[nodiscard]] bool empty() const noexcept {
    return user.empty() && password.empty() && token.empty();
  }
};

/// The names in a certificate that TLS has verified; empty without one.
struct certified_names {
  std::vector<std::string> alternatives;  ///< e-mail addresses, then hosts, then URIs
  std::string subject;                    ///< RFC 4514
};

/// What only an auth callout service is told about a client.
struct client_details {
  std::string name, lang, version;  ///< from CONNECT
  int protocol = 0;
  std::string_view tls_version, tls_cipher;  ///< constants; empty without TLS
  std::vector<std::string> certificates;     ///< the verified chain in PEM
};

/// A connection counts against the limit of its user for as long as it holds one of these. Any
/// thread may release it, which takes no lock.
class connection_slot;
using slot_pointer = std::shared_ptr<const connection_slot>;

/// One question: may this connection log in, and as which user?
struct login_question {
  std::uint64_t client = 0;   ///< connection id, never used twice
  std::uint32_t attempt = 0;  ///< of this client: an answer to an earlier one is void
  listener_kind listener = listener_kind::client;
  connection_kind kind = standard;
  ip_address from;  ///< the client's
  credentials said;
  certified_names certificate;
  std::string nonce;        ///< that INFO told
  instant expires = never;  ///< the client waits no longer
  client_details details{};
  std::string mqtt_id{};   ///< empty for other protocols
  proxy_pointer proxy{};   ///< set from authenticator::signing_proxy() before a token is checked
  bool is_local = false;   ///< it came through the Unix socket, so it has no address or certificate
  slot_pointer slot{};     ///< that an earlier login has given the connection; may be null
  bool is_review = false;  ///< a reload asks, so the user's connection limit must not refuse it
};

/// returns of a judgement: not to be overlooked.
enum class [[nodiscard]] verdict : std::uint8_t {
  refused,
  accepted,
  none,   ///< a judgement would come too late
  later,  ///< too many wait for one: ask again in a while
};

/// The answer. Identity and permissions come from here and nowhere else.
struct login_answer {
  std::uint64_t client = 0;
  std::uint32_t attempt = 0;
  std::uint64_t generation = 0;  ///< of the configuration that was asked
  verdict outcome = verdict::refused;
  std::shared_ptr<const auth::user> user;  ///< set when accepted; keeps its rules alive
  duration delay{};                        ///< of a refusal: the client hears of it so much later
  std::string reason{};                    ///< of a refusal, for the log; may be empty
  proxy_pointer proxy{};                   ///< that has signed the accepted connection; may be null
  slot_pointer slot{};                     ///< null if no limit can apply to the user
  /// The credentials are right, but the user may have no further connection. `reason` is then empty
  /// if the log has recently said so.
  bool exceeds_limit = false;
};

}  // namespace wirebird::auth
