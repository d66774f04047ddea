#pragma once

#include <string>
#include <string_view>

/// What the broker, wirebird-control and other servers agree on so that a node with a storage
/// engine appears as one server. control/daemon/system/README.md has the whole picture.
namespace wirebird::protocol {

/// A clustered storage engine takes the server's name. On routes, the broker then has this suffix.
inline constexpr std::string_view broker_name_suffix = "-wirebird";

/// The server tag of every engine, and that of an engine which applies account tokens itself.
/// A node of 0.8.0 ignores the claim `cluster_traffic` while an engine lacks the second tag.
inline constexpr std::string_view engine_tag = "wirebird-engine";
inline constexpr std::string_view token_engine_tag = "wirebird-tokens";

/// This member of a STATSZ event says what its sender is. Without it, a sender whose name has
/// `broker_name_suffix` is taken for a broker.
inline constexpr std::string_view role_key = "wirebird_role";
/// The event describes a broker together with its clustered storage engine.
inline constexpr std::string_view node_role = "node";
/// The event describes a broker alone, without its clustered storage engine.
inline constexpr std::string_view broker_role = "broker";
/// The sender has no clustered engine, and its configured name happens to have the suffix.
inline constexpr std::string_view server_role = "server";

/// This member is true if the complete cluster has one server fewer than the engine expects.
inline constexpr std::string_view one_too_many_key = "wirebird_expects_one_too_many";

/// returns: the prefix of the reply subjects of wirebird-control's requests to the engine.
[[nodiscard]] inline std::string engine_inbox(std::string_view server_id) {
  return "_INBOX." + std::string(server_id) + ".engine.";
}

/// returns: the subject on which wirebird-control gets the engine's STATSZ and SHUTDOWN events.
[[nodiscard]] inline std::string engine_events_subject(std::string_view server_id) {
  return "$SYS._ENGINE." + std::string(server_id);
}

}  // namespace wirebird::protocol
