#pragma once

#include "control/config/file/text_cursor.hh"
#include "control/config/file/value.hh"

#include <string>

namespace wirebird::config {

/// Text as it stands unquoted, and whether it may stand for something else than itself: a boolean
/// or a variable.
struct bare_text {
  std::string text;
  bool has_escapes = false;
};

/// Reads unquoted text that begins with `-` or a digit. As a whole it may be an integer, with or
/// without a size suffix, a fraction or a date; everything else is text: `758e126bfeed`,
/// `10.0.0.1`.
[[nodiscard]] value read_number(text_cursor&);
/// requires: at a quote of either kind.
[[nodiscard]] std::string read_quoted(text_cursor&);
/// requires: at `(`. Everything up to a line that holds `)` alone.
[[nodiscard]] std::string read_block(text_cursor&);
[[nodiscard]] bare_text read_bare(text_cursor&);

}  // namespace wirebird::config
