#pragma once

#include <string_view>

namespace wirebird::protocol {

/// A clustered storage engine takes the server's name. The broker then has this suffix.
inline constexpr std::string_view broker_name_suffix = "-wirebird";

/// This member of a STATSZ event says why the name of its sender has `broker_name_suffix`. Releases
/// without the member are taken for brokers.
inline constexpr std::string_view role_key = "wirebird_role";
/// The sender has a clustered storage engine, which sends events of its own.
inline constexpr std::string_view broker_role = "broker";
/// The sender has no clustered engine, and its configured name happens to have the suffix.
inline constexpr std::string_view server_role = "server";

/// This member is true if the complete cluster has one server fewer than the engine expects.
inline constexpr std::string_view one_too_many_key = "wirebird_expects_one_too_many";

}  // namespace wirebird::protocol
