#pragma once

#include "control/config/file/text_cursor.hh"
#include "control/config/file/value.hh"

#include <optional>

/// Environment variables that hold several URLs, as in `ROUTES=nats://a:6222,nats://b:6222`.
namespace wirebird::config {

/// Appends the value of a variable to a list. A list of URLs adds each of them as an element.
void append_variable(array& list, value variable);

/// Reads URLs that are separated by commas, semicolons or white space, up to the end of the text.
/// returns: nothing if any part is not a URL, because the separator may then belong to a password.
/// throws: syntax_error for an open quote or an invalid escape sequence.
[[nodiscard]] std::optional<value> read_url_list(text_cursor);

}  // namespace wirebird::config
