#pragma once

#include "dataplane/auth/rules.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What an account token says about the users of the account, and what a login keeps of a user
/// token. Plain, immutable data that the module `jwt` fills; any thread.
namespace wirebird::auth {

/// Seconds since 1970. As an expiry time, 0 means never.
using unix_seconds = std::int64_t;

/// In a token, a negative limit does not apply, and an absent one is 0, which allows nothing.
inline constexpr std::int64_t no_limit = -1;

/// Seconds since midnight. A window whose end is before its start crosses midnight.
struct time_window {
  std::int32_t start = 0;
  std::int32_t end = 0;
  [[nodiscard]] bool operator==(const time_window&) const = default;
};

/// Permissions as a token writes them: `SUBJECT` or `SUBJECT QUEUE`; in a scope, with templates.
struct permission_lists {
  std::vector<std::string> publish_allow, publish_deny, subscribe_allow, subscribe_deny;
  std::optional<response_permission> responses;
  [[nodiscard]] bool operator==(const permission_lists&) const = default;
};

/// The permissions and limits of a user token, or of the template of a scoped signing key.
struct user_restrictions {
  permission_lists may;
  std::int64_t subscriptions = 0;
  std::int64_t data = 0;  ///< not enforced, as in nats-server
  std::int64_t payload = 0;
  std::vector<std::string> sources;  ///< networks in CIDR notation; empty: all
  std::vector<time_window> times;    ///< empty: always
  std::string time_zone;             ///< of `times`; empty: the server's
  bool is_bearer = false;            ///< the client need not sign the nonce
  bool requires_proxy = false;
  std::optional<std::uint8_t> connection_kinds;  ///< nothing: all
  [[nodiscard]] bool operator==(const user_restrictions&) const = default;
};

struct user_scope {
  std::string role;
  user_restrictions restrictions;
  [[nodiscard]] bool operator==(const user_scope&) const = default;
};

struct signing_key {
  std::string key;
  std::shared_ptr<const user_scope> scope;  ///< null: its users have their own terms
};

struct revocation {
  std::string key;  ///< `*`: all keys
  unix_seconds until = 0;
  [[nodiscard]] bool operator==(const revocation&) const = default;
};

/// returns: whether a token for `key` with this issue time is revoked. requires: sorted by key.
[[nodiscard]] bool is_revoked(const std::vector<revocation>&, std::string_view key,
                              unix_seconds issued_at) noexcept;

/// Auth callout of one account in operator mode.
struct account_callout {
  std::vector<std::string> auth_users;        ///< user keys that log in without a callout
  std::vector<std::string> allowed_accounts;  ///< where the service may place users; `*`: anywhere
  std::optional<public_key> xkey;             ///< set: requests and responses are encrypted
};

struct account_logins {
  std::string key;   ///< the account's public key, which is also its name in the server
  std::string name;  ///< the token's `name`
  std::vector<std::string> tags;
  unix_seconds expires = 0;
  bool disallows_bearer = false;
  bool requires_signing_key = false;      ///< the operator forbids users that `key` itself signs
  std::vector<signing_key> signing_keys;  ///< sorted by key
  std::vector<revocation> revocations;    ///< sorted by key
  std::shared_ptr<const permissions> default_permissions;  ///< null: everything
  std::shared_ptr<const account_callout> callout;          ///< null: none

  /// returns: null if the account has no such signing key.
  [[nodiscard]] const signing_key* find_signing_key(std::string_view) const noexcept;
};

/// What a connection keeps of the user token that it logged in with or that a callout issued.
struct token_login {
  std::string key;   ///< the user's public key
  std::string name;  ///< the token's `name`
  std::vector<std::string> tags;
  signing_key signer;  ///< with an empty key if the account itself signed
  unix_seconds issued_at = 0;
  unix_seconds ends = 0;    ///< the token's expiry or the end of its time window
  duration clock_offset{};  ///< added to an instant, it gives the time since 1970
  std::int64_t subscriptions = no_limit;
  std::int64_t payload = no_limit;
  bool is_bearer = false;
  bool has_default_permissions = false;  ///< the account's, which an update may change
  bool is_from_callout = false;
  std::string callout_account{};  ///< in operator mode, the account whose service issued the token

  /// returns: `time` on the clock of the workers; `never` for 0.
  [[nodiscard]] instant instant_of(unix_seconds time) const noexcept;
};

/// Whether a login stays valid under a new token of its account.
enum class [[nodiscard]] token_status : std::uint8_t {
  valid,
  revoked,
  bearer_disallowed,
  signer_changed,  ///< its signing key was removed or has another scope
};
token_status status_of(const token_login&, const account_logins&) noexcept;

}  // namespace wirebird::auth
