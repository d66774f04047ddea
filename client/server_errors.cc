#include "client/server_errors.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::client {

namespace {

/// Compares a subject with the text behind the opening quote of Go's %q. An escape of a character
/// that cannot be printed matches any character of its length.
bool is_quoted_subject(std::string_view quoted, std::string_view subject) {
  while (quoted.size() > 1 && !subject.empty()) {
    const char escape = quoted[0] == '\\' ? quoted[1] : '\0';
    const std::size_t digits = escape == 'x' ? 2 : escape == 'u' ? 4 : escape == 'U' ? 8 : 0;
    const auto first = static_cast<unsigned char>(subject[0]);
    if (digits > 0 ? first < 0x7f : subject[0] != (escape != '\0' ? escape : quoted[0]))
      return false;
    const std::size_t bytes = digits <= 2 ? 1 : digits == 8 ? 4 : first < 0xe0 ? 2 : 3;
    subject.remove_prefix(std::min(bytes, subject.size()));
    quoted.remove_prefix(std::min(escape != '\0' ? 2 + digits : 1, quoted.size()));
  }
  return subject.empty() && quoted.starts_with('"');
}

}  // namespace

bool names_subject(std::string_view error, std::string_view subject) {
  const std::size_t quote = error.find('"');
  return quote != error.npos && is_quoted_subject(error.substr(quote + 1), subject);
}

std::string_view unescaped_subject_in(std::string_view error) {
  const std::size_t quote = error.find('"');
  if (quote == error.npos || error.contains('\\')) return {};
  error.remove_prefix(quote + 1);
  return error.substr(0, error.find('"'));
}

}  // namespace wirebird::client
