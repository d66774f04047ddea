#include "control/config/flags/go_flags.hh"

#include "control/config/file/scalar_reader.hh"
#include "control/config/file/text_cursor.hh"
#include "dataplane/base/result.hh"
#include "protocol/spelling.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <system_error>

namespace wirebird::config {

namespace {

/// Go tells `-v` from `-V`, so letter case counts.
bool has_spelling(std::string_view flags, std::string_view spelling) noexcept {
  return !flags.empty() && std::ranges::count(split(flags, ' '), spelling) > 0;
}

const option* find_flag(std::string_view spelling) {
  for (const option_table& table : all_options())
    for (const option& row : table.rows)
      if (has_spelling(row.flags, spelling)) return &row;
  return nullptr;
}

std::string_view flag_similar_to(std::string_view spelling) {
  protocol::nearest_name nearest(spelling);
  for (const option_table& table : all_options())
    for (const option& row : table.rows) nearest.consider(row.flags);
  return nearest.best();
}

/// The words that Go's strconv.ParseBool knows.
std::optional<bool> as_boolean(std::string_view text) noexcept {
  for (const std::string_view word : {"1", "t", "T", "TRUE", "true", "True"})
    if (text == word) return true;
  for (const std::string_view word : {"0", "f", "F", "FALSE", "false", "False"})
    if (text == word) return false;
  return std::nullopt;
}

/// As Go reads an integer without a given base: `10`, `0x1f`, `0o17`, `017`, `0b11`, `1_000`.
/// The error is in Go's words.
result<std::int64_t> as_number(std::string_view text) {
  constexpr const char* parse_error = "parse error";
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text[0] == '0') {
    const char letter = static_cast<char>(text[1] | 0x20);
    base = letter == 'x' ? 16 : letter == 'b' ? 2 : 8;
    text.remove_prefix(letter == 'x' || letter == 'b' || letter == 'o' ? 2 : 1);
  }
  std::string digits;
  for (const char one : text)
    if (one != '_') digits += one;
  if (digits.empty() || text.ends_with('_')) return std::unexpected(parse_error);
  std::uint64_t magnitude = 0;
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, magnitude, base);
  if (parsed.ptr != end) return std::unexpected(parse_error);
  constexpr std::uint64_t most = std::numeric_limits<std::int64_t>::max();
  if (parsed.ec != std::errc{} || magnitude > most) return std::unexpected("value out of range");
  const auto value = static_cast<std::int64_t>(magnitude);
  return negative ? -value : value;
}

/// A size as a configuration file has it: `512MB`.
std::optional<std::int64_t> as_size(std::string_view text) {
  try {
    text_cursor from(text, nullptr);
    const value read = read_number(from);
    const auto* const bytes = read.as<std::int64_t>();
    if (bytes != nullptr && from.at_end()) return *bytes;
  } catch (const syntax_error&) {
    return std::nullopt;  // beyond 64 bits
  }
  return std::nullopt;
}

std::string invalid(const std::string& text, const std::string& spelling, std::string_view why) {
  return "invalid value " + config::quoted(text) + " for flag -" + spelling + ": " +
         std::string(why);
}

/// returns: what is wrong with the value, in Go's words, or an empty text.
std::string add_flag(const option& known, const std::string& spelling,
                     const std::optional<std::string>& text, std::vector<given_flag>& given) {
  if (!text) return "flag needs an argument: -" + spelling;
  value content{*text, {}, false};
  if (known.type.flag == flag_kind::boolean) {
    const auto truth = as_boolean(*text);
    if (!truth)
      return "invalid boolean value " + config::quoted(*text) + " for -" + spelling +
             ": parse error";
    content.content = *truth;
  } else if (known.type.flag == flag_kind::number) {
    const result<std::int64_t> read = as_number(*text);
    if (!read) return invalid(*text, spelling, read.error());
    content.content = *read;
  } else if (known.type.flag == flag_kind::size) {
    const auto bytes = as_size(*text);
    if (!bytes) return invalid(*text, spelling, "a size such as 1073741824, 512MB or 1G is wanted");
    content.content = *bytes;
  }
  given.push_back({&known, std::move(content)});
  return "";
}

}  // namespace

parsed_flags parse_flags(std::span<const char* const> arguments) {
  parsed_flags result;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view argument = arguments[i];
    const bool ends_flags = argument == "--";
    if (ends_flags || argument.size() < 2 || argument[0] != '-') {
      for (std::size_t k = i + (ends_flags ? 1 : 0); k < arguments.size(); ++k)
        result.words.emplace_back(arguments[k]);
      return result;
    }
    const std::string_view text = argument.substr(argument[1] == '-' ? 2 : 1);
    if (text.empty() || text[0] == '-' || text[0] == '=') {
      result.error = "bad flag syntax: " + std::string(argument);
      return result;
    }
    const auto equals = text.find('=');
    const std::string spelling(text.substr(0, equals));
    const option* const known = find_flag(spelling);
    if (known == nullptr) {
      result.error = "flag provided but not defined: -" + spelling;
      result.similar_flag = flag_similar_to(spelling);
      return result;
    }
    std::optional<std::string> content;
    if (equals != std::string_view::npos)
      content = text.substr(equals + 1);
    else if (known->type.flag == flag_kind::boolean)
      content = "true";
    else if (i + 1 < arguments.size())
      content = arguments[++i];
    result.error = add_flag(*known, spelling, content, result.given);
    if (!result.error.empty()) return result;
  }
  return result;
}

}  // namespace wirebird::config
