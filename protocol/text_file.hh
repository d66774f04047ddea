#pragma once

// The one reader of the text files that users write: configurations, templates, secrets, tokens and
// PEM. It blocks and allocates, so no worker calls it. Any thread.

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include <fcntl.h>

namespace wirebird {

struct text_file_options {
  std::size_t mebibytes_max = 1;
  bool may_wait = true;      ///< a FIFO is read as well, which takes as long as its writer likes
  int directory = AT_FDCWD;  ///< where a relative path begins
};

/// returns: the text with LF for each CR LF and each lone CR, and without a UTF-8 byte order mark
/// at the start of any line, where joined files have one. A file with a NUL byte is refused. The
/// error is the cause in the style of Go's errors; the caller puts the path in front of it. It
/// never quotes the content.
[[nodiscard]] std::expected<std::string, std::string> read_text_file(const std::string& path,
                                                                     text_file_options = {});

/// This is for the content of a file that arrives in another way, such as in an HTTP response.
[[nodiscard]] constexpr std::string_view without_byte_order_mark(std::string_view text) noexcept {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  if (text.starts_with(mark)) text.remove_prefix(mark.size());
  return text;
}

}  // namespace wirebird
