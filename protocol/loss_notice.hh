#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// The header, or MQTT 5 user property, that tells a subscriber how many messages it has lost.
namespace wirebird::protocol {

inline constexpr std::string_view loss_header = "Wirebird-Dropped";

/// Whether the name occurs anywhere in the text, in any letter case.
[[nodiscard]] bool mentions_loss_header(std::string_view text) noexcept;
/// Whether a client can read a header that is added to this block, which may be empty.
[[nodiscard]] bool can_take_loss_header(std::string_view block) noexcept;
/// returns: the block without the publisher's headers of that name, and with the server's own one
/// unless `count` is 0. Any bytes are accepted, and all lines end in CR LF afterwards.
[[nodiscard]] std::string with_loss_header(std::string_view block, std::uint64_t count);

/// `encoded`: as message_properties::encoded. returns: it without user properties of that name.
[[nodiscard]] std::string without_loss_property(std::string_view encoded);
/// returns: the PUBLISH of MQTT 5 with the property; an empty text if it would exceed `bytes_max`.
[[nodiscard]] std::string with_loss_property(std::string_view packet, std::uint64_t count,
                                             std::size_t bytes_max);

}  // namespace wirebird::protocol
