#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::protocol {

/// The alphabets of RFC 4648, sections 4 and 5. They differ in their last two characters.
enum class base64_alphabet { standard, url };

/// In the standard alphabet, with padding.
[[nodiscard]] std::string to_base64(std::string_view bytes);
/// Padding is optional. returns: nothing if a character does not belong to the alphabet, or if no
/// bytes have an encoding of this length.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text,
                                                     base64_alphabet = base64_alphabet::standard);

}  // namespace wirebird::protocol
