#pragma once

#include <optional>
#include <string>
#include <string_view>

/// How one Wirebird worker passes an MQTT message to another, which may be on another server. The
/// names of the message travel in the subject `$MQTT.JSA.<address>.<kind>.<tag>.<size of the reply
/// subject>.<reply subject><subject>`. The message therefore does not grow beyond `max_payload`,
/// and a reserved reply subject is not refused.
namespace wirebird::protocol::mqtt {

/// The kind for the live copy of a message.
inline constexpr std::string_view live_envelope = ".GL.";
/// The kind for a message of a consumer.
inline constexpr std::string_view stored_envelope = ".GM.";
/// A shared subscription asks for live envelopes by subscribing to its filter below this prefix.
inline constexpr const char* group_filter_prefix = "$MQTT.JSA.groups.";

struct envelope {
  std::string_view address;
  std::string_view kind;
  std::string_view tag;  ///< one token for the receiver
  std::string_view reply{};
  std::string_view subject{};
};

[[nodiscard]] std::string subject_of(const envelope&);
[[nodiscard]] std::optional<envelope> read_envelope(std::string_view subject) noexcept;

/// The permissions of a link apply to the result as well as to the subject itself.
/// returns: the subject of the live message in an envelope, the filter that a shared subscription
/// announces, or else the argument.
[[nodiscard]] std::string_view carried_subject(std::string_view subject) noexcept;

/// Whether a shared subscription asks for live envelopes with this interest. Such interest passes
/// only between servers that check carried_subject(). Any other server would let an envelope
/// through a link that denies its message.
[[nodiscard]] bool asks_for_envelopes(std::string_view subject, std::string_view queue) noexcept;

}  // namespace wirebird::protocol::mqtt
