#pragma once

#include <string>
#include <string_view>

namespace wirebird::protocol {

/// The alphabets of RFC 4648, sections 4 and 5. They differ in their last two characters.
enum class base64_alphabet { standard, url };

/// In the standard alphabet, with padding.
[[nodiscard]] std::string to_base64(std::string_view bytes);
/// returns: the bytes up to the first character that does not belong to the alphabet.
[[nodiscard]] std::string from_base64(std::string_view text,
                                      base64_alphabet = base64_alphabet::standard);

}  // namespace wirebird::protocol
