#pragma once

#include "protocol/json_reader.hh"

#include <array>
#include <string>
#include <string_view>

/// How the greeting of a link, which is INFO or CONNECT, shows that its sender is a Wirebird
/// server. Unlike nats-server, such a peer
///
/// - learns of subgroups (protocol/mqtt/subgroups.hh), and does not serve them beside their group;
/// - ranks the members of sticky groups, and reads lines of up to long_line_bytes;
/// - keeps a message whose queue name is repeated from all plain subscriptions behind it;
/// - applies its permissions to what an envelope carries (protocol/mqtt/envelopes.hh).
///
/// On a route, the flow_offer shows the same.
namespace wirebird::protocol {

/// Adds the keys to the last JSON object of a greeting. Release 0.8.0 reads one for each ability.
[[nodiscard]] inline std::string with_wirebird_keys(std::string greeting) {
  if (const std::size_t end = greeting.rfind('}'); end != std::string::npos)
    greeting.insert(end, R"(,"wirebird_repeats_interest":true,"wirebird_topology":true)"
                         R"(,"wirebird_groups":true,"wirebird_subgroups":true)"
                         R"(,"wirebird_second_copies":true,"wirebird_counts_passes":true)");
  return greeting;
}

/// The whole text of an INFO that asks the peer to send all its interest again.
inline constexpr std::string_view interest_request = R"({"wirebird_interest_request":true})";

/// Whether the sender of this greeting answers interest_request. Release 0.8.0 does not.
[[nodiscard]] inline bool repeats_interest(std::string_view json) {
  bool has_key = false;
  const std::array wanted{json_member{"wirebird_repeats_interest", &has_key}};
  return read_json_object(json, wanted) && has_key;
}

[[nodiscard]] inline bool is_wirebird_greeting(std::string_view json) {
  bool has_key = false;
  const std::array wanted{json_member{"wirebird_second_copies", &has_key}};
  return read_json_object(json, wanted) && has_key;
}

/// Whether the sender of this greeting follows TOPOLOGY.md. Release 0.8.0 does not.
[[nodiscard]] inline bool knows_topology(std::string_view json) {
  bool has_key = false;
  const std::array wanted{json_member{"wirebird_topology", &has_key}};
  return read_json_object(json, wanted) && has_key;
}

}  // namespace wirebird::protocol
