#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/copies/queue_kind.hh"
#include "protocol/mqtt/guarded_copy.hh"

#include <cstddef>
#include <string>
#include <string_view>

/// The quick tests of a subject or a header block that keep copies off the unchecked paths, and
/// ordinary messages on them. They decide nothing about a receiver; receivers.hh does that.
namespace wirebird::broker {

using protocol::mqtt::has_imported_header, protocol::mqtt::may_be_envelope,
    protocol::mqtt::may_be_guarded;

/// The permissions of a link apply to this subject as well as to the one that travels.
using protocol::mqtt::carried_subject;

/// Whether a message or a subscription with these names is subject to the rules of this folder.
[[nodiscard]] inline bool involves_copies(std::string_view subject,
                                          std::string_view queue) noexcept {
  return may_be_guarded(subject) || kind_of_queue(queue) != queue_kind::ordinary;
}

inline constexpr std::string_view mqtt_headers_front = "NATS/1.0\r\nNmqtt-Pub:";

/// Whether the block begins exactly as that of an MQTT message which its server stores.
[[nodiscard]] inline bool claims_stored_copy(std::string_view block) noexcept {
  constexpr std::size_t digit = mqtt_headers_front.size();
  return block.size() > digit && (block[digit] == '1' || block[digit] == '2') &&
         block.starts_with(mqtt_headers_front);
}

/// Puts a space before the value, as NATS libraries do. requires: claims_stored_copy().
inline void disclaim_stored_copy(std::string& block) {
  WIREBIRD_ASSERT(block.starts_with(mqtt_headers_front));
  block.insert(mqtt_headers_front.size(), 1, ' ');
}

/// Whether this is such a message, and not its stored copy.
[[nodiscard]] inline bool forwards_mqtt_message(std::string_view subject,
                                                std::string_view block) noexcept {
  return claims_stored_copy(block) && !subject.starts_with("$MQTT.");
}

/// Whether the headers of such a message list the importing accounts whose streams get a copy.
[[nodiscard]] bool lists_stored_copies(std::string_view block) noexcept;

}  // namespace wirebird::broker
