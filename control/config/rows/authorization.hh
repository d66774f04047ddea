#pragma once

#include "control/config/rows/reading.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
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
  duration timeout{};
  std::optional<auth::callout_rules> callout;
  bool requires_proxy = false;
};
/// `is_main`: only the block at the top of a file may have `auth_callout` and `proxy_required`.
[[nodiscard]] login_block read_login_block(reading&, const map& fields, bool is_main = false);
/// Reads `authorization` within the `block` of a listener that has a login of its own.
void read_listener_logins(reading&, const entry&, const std::string& block, auth::listener_logins&);

/// A list of users; those with errors are left out.
[[nodiscard]] std::vector<auth::user> read_users(reading&, const entry&);
void read_authorization(reading&, const entry&);

/// The block as a file has it, but a variable stands for each secret. Nothing: there is no block.
[[nodiscard]] std::optional<value> authorization_value(const options&);
/// One user of a list; `number` tells the variables of passwords apart.
[[nodiscard]] value user_value(const auth::user&, std::size_t number);
/// Permissions likewise.
[[nodiscard]] value permission_value(const auth::permission&);
[[nodiscard]] value permissions_value(const auth::permissions&);
/// A secret as the variable `$name`, or an empty text where it is empty.
[[nodiscard]] value secret_value(const auth::secret&, std::string name);

inline constexpr std::array connection_kind_names{
    std::pair{std::string_view("standard"), auth::standard},
    std::pair{std::string_view("websocket"), auth::websocket},
    std::pair{std::string_view("leafnode"), auth::leafnode},
    std::pair{std::string_view("leafnode_ws"), auth::leafnode_websocket},
    std::pair{std::string_view("mqtt"), auth::mqtt},
    std::pair{std::string_view("mqtt_ws"), auth::mqtt_websocket},
};

}  // namespace wirebird::config
