// Files for other programs: lines of CSV by RFC 4180, and writing a whole file.
#pragma once

#include <span>
#include <string>

namespace wirebird::load {

/// A field that a spreadsheet would take for a formula gets an apostrophe in front, because it may
/// be a server's text.
[[nodiscard]] std::string csv_line(std::span<const std::string> fields);

/// Creates the file if it is missing, so that no measurement is wasted. throws: start_error.
void check_output_file(const std::string& path);
/// throws: start_error.
void write_output_file(const std::string& path, const std::string& content);

}  // namespace wirebird::load
