#pragma once

#include "protocol/json_reader.hh"

#include <array>
#include <string>
#include <string_view>

namespace wirebird::protocol {

/// What the greeting of a link, which is INFO or CONNECT, says about the sender's queue groups.
struct group_offer {
  /// Only such peers learn of subgroups (protocol/mqtt/subgroups.hh), because others would serve
  /// them beside their queue group.
  bool has_subgroups = false;
  /// The sender ranks the members of sticky groups, and reads lines of up to long_line_bytes.
  bool has_extended_groups = false;
};

/// Adds this server's offer to the last JSON object of a greeting.
[[nodiscard]] inline std::string with_group_offer(std::string greeting) {
  if (const std::size_t end = greeting.rfind('}'); end != std::string::npos)
    greeting.insert(end, R"(,"wirebird_groups":true,"wirebird_subgroups":true)");
  return greeting;
}

[[nodiscard]] inline group_offer read_group_offer(std::string_view json) {
  group_offer offer;
  const std::array wanted{json_member{"wirebird_subgroups", &offer.has_subgroups},
                          json_member{"wirebird_groups", &offer.has_extended_groups}};
  return read_json_object(json, wanted) ? offer : group_offer{};
}

}  // namespace wirebird::protocol
