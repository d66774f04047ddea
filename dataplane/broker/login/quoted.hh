#pragma once

#include <string>
#include <string_view>

namespace wirebird::broker {

/// A subject or queue name as permission errors show it: in double quotes, with `"` and `\`
/// escaped, control characters as \a \b \f \n \r \t \v or \xNN, bytes that are no UTF-8 as \xNN,
/// characters that do not print as \uNNNN or \UNNNNNNNN, as nats-server does. What prints:
/// everything but controls, format characters, spaces other than the blank, private use,
/// noncharacters; code points that Unicode has not assigned yet count as printable, which
/// nats-server would escape.
[[nodiscard]] std::string quote_like_go(std::string_view text);
/// A reference, because a call of a function with this name could choose std::quoted.
inline constexpr auto& quoted = quote_like_go;

/// A whole line of the log, which may hold quoted pieces already: escaped in the same way, but
/// without quotes around it, and `"` and `\` stay as they are. The result is one line of valid
/// UTF-8.
[[nodiscard]] std::string printable(std::string_view text);

/// What stands between the quotes of a whole `-ERR '...'` line; any other text as it is.
[[nodiscard]] std::string_view text_of_error(std::string_view line) noexcept;

}  // namespace wirebird::broker
