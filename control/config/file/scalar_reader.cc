#include "control/config/file/scalar_reader.hh"

#include "control/config/letters.hh"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

namespace wirebird::config {

namespace {

/// How many digits `text` begins with.
std::size_t digits_of(std::string_view text) noexcept {
  const auto end = std::ranges::find_if_not(text, is_digit);
  return static_cast<std::size_t>(end - text.begin());
}

/// What a size suffix, and nothing else, multiplies by: k, kb, ki, kib and so on up to e.
std::optional<std::int64_t> scale_of(std::string_view suffix) noexcept {
  if (suffix.empty()) return 1;
  constexpr std::string_view letters = "kmgtpe";
  const auto power = letters.find(lower(suffix.front()));
  if (power == std::string_view::npos) return std::nullopt;
  std::string unit;
  for (const char letter : suffix.substr(1)) unit += lower(letter);
  if (!unit.empty() && unit != "b" && unit != "i" && unit != "ib") return std::nullopt;
  std::int64_t scale = 1;
  for (std::size_t i = 0; i <= power; ++i) scale *= unit.empty() ? 1000 : 1024;
  return scale;
}

/// `YYYY-MM-DDTHH:MM:SSZ`.
bool is_date(std::string_view text) noexcept {
  constexpr std::string_view form = "dddd-dd-ddTdd:dd:ddZ";
  return std::ranges::equal(text, form, [](char found, char wanted) {
    return wanted == 'd' ? is_digit(found) : found == wanted;
  });
}

/// `digits.digits`, maybe behind a minus.
std::optional<double> fraction_of(std::string_view text) noexcept {
  const std::string_view plain = text.substr(text.starts_with('-') ? 1 : 0);
  const std::size_t whole = digits_of(plain);
  if (whole == plain.size() || plain[whole] != '.') return std::nullopt;
  const std::size_t behind = plain.size() - whole - 1;
  if (behind == 0 || digits_of(plain.substr(whole + 1)) != behind) return std::nullopt;
  double number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// An integer with or without a size suffix. One with a suffix that fits into no 64 bits is text:
/// `758e` is part of a password rather than a number of exabytes.
std::optional<std::int64_t> integer_of(std::string_view text, const position& where) {
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  const std::size_t size = sign + digits_of(text.substr(sign));
  const auto scale = scale_of(text.substr(size));
  if (size == sign || !scale) return std::nullopt;
  std::int64_t number = 0;
  const bool fits = std::from_chars(text.data(), text.data() + size, number).ec == std::errc{};
  constexpr std::int64_t most = std::numeric_limits<std::int64_t>::max();
  if (fits && number <= most / *scale && number >= -(most / *scale)) return number * *scale;
  if (size < text.size()) return std::nullopt;
  throw syntax_error(
      placed(where, "integer '" + std::string(text) + "' is out of the range; text needs quotes"));
}

void append_escaped(text_cursor& from, std::string& into) {
  from.take();
  constexpr std::string_view names = "tnr\"\\";
  constexpr std::string_view meanings = "\t\n\r\"\\";
  const char name = from.peek();
  if (name == 'x') {
    from.take();
    const std::string_view digits = from.ahead(2);
    unsigned code = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), code, 16);
    if (digits.size() != 2 || error != std::errc{} || end != digits.data() + 2)
      from.fail("Expected two hexadecimal digits after '\\x', but got '" + std::string(digits) +
                "'");
    from.take();
    from.take();
    into += static_cast<char>(code);
    return;
  }
  const auto known = names.find(name);
  if (from.at_end() || known == std::string_view::npos)
    from.fail_at_character("Invalid escape character ",
                           ". Only the following escape characters are allowed: "
                           "\\xXX, \\t, \\n, \\r, \\\", \\\\.");
  from.take();
  into += meanings[known];
}

}  // namespace

value read_number(text_cursor& from) {
  const position where = from.here();
  bare_text word = read_bare(from);
  if (word.has_escapes) return {std::move(word.text), {}, false};
  if (const auto number = integer_of(word.text, where)) return {*number, {}, false};
  if (const auto number = fraction_of(word.text)) return {*number, {}, false};
  if (is_date(word.text)) return {datetime{std::move(word.text)}, {}, false};
  return {std::move(word.text), {}, false};
}

std::string read_quoted(text_cursor& from) {
  const char quote = from.take();
  std::string text;
  for (;;) {
    if (from.at_end()) from.fail("Unexpected EOF.");
    if (from.peek() == quote) break;
    if (quote == '"' && from.peek() == '\\')
      append_escaped(from, text);
    else
      text += from.take();
  }
  from.take();
  return text;
}

std::string read_block(text_cursor& from) {
  from.take();
  std::string text;
  for (;;) {
    if (from.at_end()) from.fail("Unexpected EOF processing block.");
    const bool line_ends = from.peek() == '\n';
    text += from.take();
    if (!line_ends || from.peek() != ')') continue;
    text_cursor after = from;
    after.take();
    after.skip_blanks();
    if (!after.at_end() && after.peek() != '\n') continue;
    from.take();
    return text;
  }
}

bare_text read_bare(text_cursor& from) {
  constexpr std::string_view ends = "\n,;}]";
  bare_text result;
  while (!from.at_end() && !from.at_blank() && ends.find(from.peek()) == std::string_view::npos) {
    if (from.peek() == '\\') {
      append_escaped(from, result.text);
      result.has_escapes = true;
    } else if (from.peek() == '\'') {
      from.take();
      return result;
    } else {
      result.text += from.take();
    }
  }
  return result;
}

}  // namespace wirebird::config
