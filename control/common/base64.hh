#pragma once

#include <string>
#include <string_view>

namespace wirebird::control {

/// RFC 4648 section 4, with padding.
[[nodiscard]] std::string to_base64(std::string_view bytes);
/// returns: the bytes up to the first character that does not belong to the alphabet.
[[nodiscard]] std::string from_base64(std::string_view text);

}  // namespace wirebird::control
