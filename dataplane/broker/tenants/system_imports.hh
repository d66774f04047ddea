#pragma once

#include "dataplane/accounts/account.hh"

#include <span>
#include <string_view>

namespace wirebird::broker {

/// A service of the system account that every other account imports. A `*` in the exported subject
/// stands for the importer's name, so that an account can ask only about itself.
struct system_import {
  accounts::import_rule rule;
  accounts::export_rule offer;
};

/// The client's own worker answers this import, also in the system account, and forwards nothing.
inline constexpr std::string_view user_info_subject = "$SYS.REQ.USER.INFO";

[[nodiscard]] std::span<const system_import> system_imports();

/// Whether the subject has to be matched against these imports. It leaves out the requests that
/// JetStream answers within the account: the system account would never answer them, so their reply
/// mappings would stay open until they expire.
[[nodiscard]] bool may_be_system_import(std::string_view subject) noexcept;

}  // namespace wirebird::broker
