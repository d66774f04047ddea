#pragma once

#include "control/config/rows/row.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Block `authorization`: users, their credentials and their permissions.
namespace wirebird::config {

/// The content of the block, before its parts are checked against each other.
struct login_block {
  std::optional<std::string> name;
  std::optional<std::string> password;
  std::optional<std::string> token;
  std::optional<std::vector<auth::user>> users;
  std::optional<auth::permissions> usual;  ///< for users without permissions of their own
  std::int32_t usual_max_connections = 0;  ///< likewise; see auth::user
  duration timeout{};
  std::optional<auth::callout_rules> callout;
  bool requires_proxy = false;

  bool is_main = false;
  bool has_user_list = false;
  std::string variable_prefix;  ///< of the variables that are printed in place of secrets
};
extern const block_of<login_block> authorization_fields;
extern const block_of<struct user_draft> user_fields;
/// `is_main`: only the block at the top of a file may have `auth_callout` and `proxy_required`.
[[nodiscard]] login_block read_login_block(reading&, const map& fields, bool is_main = false);
/// Reads `authorization` within the `block` of a listener that has a login of its own.
void read_listener_logins(reading&, const entry&, const std::string& block, auth::listener_logins&);

result<> check_listener_logins(const auth::rules&, const auth::listener_logins&,
                               const std::string& block);
/// A list of users; those with errors are left out.
[[nodiscard]] std::vector<auth::user> read_users(reading&, const entry&);
void read_authorization(reading&, const entry&);
void read_user_connections(reading&, const entry&, std::int32_t& limit);
template <auto Member>
inline constexpr read_by<read_user_connections, Member> as_user_connections("number; -1: no limit");

/// The block as a file has it, but a variable stands for each secret. Nothing: there is no block.
[[nodiscard]] std::optional<value> authorization_value(const options&);
/// One user of a list; `number` tells the variables of passwords apart.
[[nodiscard]] value user_value(const auth::user&, std::size_t number);
/// The block `authorization` of a listener. The names of its variables begin with `prefix`.
[[nodiscard]] value login_value(std::string prefix, duration timeout, const std::string& user,
                                const auth::secret& password, const auth::secret& token = {});

}  // namespace wirebird::config
