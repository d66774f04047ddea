#pragma once

#include "dataplane/auth/flow_rules.hh"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::auth {

/// The rate limits of MQTT clients, by the user name in their CONNECT. The buckets are those of the
/// NATS clients. Immutable once the workers have it.
struct mqtt_rates {
  /// Longer names are cut, which bounds what a client can make a worker hold before its login.
  static constexpr std::size_t name_bytes_max = 1024;

  struct limits {
    rate_limit of_user{};
    rate_limit of_account{};
    [[nodiscard]] bool is_set() const noexcept { return of_user.is_set() || of_account.is_set(); }
  };

  /// returns: null if no client may log in with this name.
  [[nodiscard]] const limits* of(std::string_view name) const noexcept {
    if (const auto found = by_name.find(name); found != by_name.end()) return &found->second;
    return of_others ? &*of_others : nullptr;
  }

  /// The empty name stands for `no_auth_user`.
  std::map<std::string, limits, std::less<>> by_name{};
  /// Of clients with a token, with the listener's own user or without a login, if there can be any.
  std::optional<limits> of_others{};
};

}  // namespace wirebird::auth
