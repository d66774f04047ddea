#pragma once

// Readers of files with passwords, tokens and keys. They throw a std::runtime_error that names the
// file and the cause, and never quote the content. A file may have up to 1 MiB.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird {

/// returns: the text as read_text_file() makes it. An empty file is an error.
[[nodiscard]] std::string read_text(const std::string& path);

/// returns: the first line that is not blank. Spaces in that line are part of the secret.
[[nodiscard]] std::string read_secret(const std::string& path);

/// Such spaces are invisible and rarely meant. returns: a sentence on them for a message, or an
/// empty text if `secret`, from the file `path`, neither begins nor ends with a space or tab.
[[nodiscard]] std::string note_on_spaces(const std::string& path, std::string_view secret);

using file_version = std::array<std::int64_t, 4>;
/// returns: a value that changes when the file is written, replaced or given another mode; zeros if
/// there is no such file. It does not open the file, so it works in the sandbox, and never throws.
[[nodiscard]] file_version version_of_file(const std::string& path) noexcept;

}  // namespace wirebird
