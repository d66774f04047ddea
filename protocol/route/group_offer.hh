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
  /// A repeated queue name keeps a message from the sender's plain subscriptions. Routes have
  /// flow_offer::counts_passes for this.
  bool counts_passes = false;
  /// The sender also keeps such a message from the plain subscriptions of the servers behind it.
  /// Release 0.4.0 does not: it may choose a member at a nats-server that has the message already.
  bool takes_second_copies = false;
};

/// Adds this server's offer to the last JSON object of a greeting.
[[nodiscard]] inline std::string with_group_offer(std::string greeting) {
  if (const std::size_t end = greeting.rfind('}'); end != std::string::npos)
    greeting.insert(end, R"(,"wirebird_groups":true,"wirebird_subgroups":true)"
                         R"(,"wirebird_second_copies":true,"wirebird_counts_passes":true)");
  return greeting;
}

/// Releases 0.3.0 and 0.4.0 count passes, but do not announce that. Only they need to be recognised
/// by other parts of their greetings; a new ability gets a key of its own.
[[nodiscard]] inline bool counts_passes_unannounced(std::string_view json) {
  std::string version;            // of a gateway of 0.3.0
  bool checks_envelopes = false;  // of a leaf connection, which names no version
  bool has_subgroups = false;     // of 0.4.0
  const std::array wanted{json_member{"wirebird", &version},
                          json_member{"wirebird_checks_envelopes", &checks_envelopes},
                          json_member{"wirebird_subgroups", &has_subgroups}};
  return read_json_object(json, wanted) &&
         (version.starts_with("0.3.") || checks_envelopes || has_subgroups);
}

[[nodiscard]] inline group_offer read_group_offer(std::string_view json) {
  group_offer offer;
  const std::array wanted{json_member{"wirebird_counts_passes", &offer.counts_passes},
                          json_member{"wirebird_subgroups", &offer.has_subgroups},
                          json_member{"wirebird_second_copies", &offer.takes_second_copies},
                          json_member{"wirebird_groups", &offer.has_extended_groups}};
  if (!read_json_object(json, wanted)) return {};
  offer.counts_passes = offer.counts_passes || counts_passes_unannounced(json);
  return offer;
}

}  // namespace wirebird::protocol
