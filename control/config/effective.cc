#include "control/config/effective.hh"

#include "control/config/file/value.hh"
#include "control/config/rows/row.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::config {

namespace {

/// Text in quotes, with the few escapes that a file knows.
std::string in_quotes(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string result = "\"";
  for (const char one : text) {
    const auto code = static_cast<unsigned char>(one);
    if (one == '"' || one == '\\')
      result += {'\\', one};
    else if (code < 0x20 || code == 0x7f)
      result += {'\\', 'x', digits[code >> 4], digits[code & 15]};
    else
      result += one;
  }
  return result + "\"";
}

std::string file_text(const value& of, const std::string& indent);

std::string list_text(const array& list, const std::string& indent) {
  const bool has_blocks =
      std::ranges::any_of(list, [](const value& one) { return one.as<map>() != nullptr; });
  const std::string inner = has_blocks ? "\n" + indent + "  " : "";
  std::string text = "[";
  for (const value& one : list) {
    if (!has_blocks && text.size() > 1) text += ", ";
    text += inner + file_text(one, indent + "  ");
  }
  return text + (has_blocks ? "\n" + indent : "") + "]";
}

/// A key needs quotes where it has more than letters and digits.
std::string key_text(const std::string& key) {
  const bool is_plain = std::ranges::all_of(key, [](char one) {
    return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9') ||
           one == '_' || one == '$' || one == '-';
  });
  if (is_plain) return key;
  const char quote = key.find('"') == std::string::npos ? '"' : '\'';
  return quote + key + quote;
}

std::string block_text(const map& entries, const std::string& indent) {
  std::string text = "{\n";
  for (const entry& one : entries)
    text += indent + "  " + key_text(one.key) + ": " + file_text(one.content, indent + "  ") + "\n";
  return text + indent + "}";
}

std::string file_text(const value& of, const std::string& indent) {
  if (const auto* text = of.as<std::string>())
    return of.is_variable ? "$" + *text : in_quotes(*text);
  if (const auto* list = of.as<array>()) return list_text(*list, indent);
  if (const auto* entries = of.as<map>()) return block_text(*entries, indent);
  return printed(of);
}

std::string row_text(const option& row, const options& of, const std::string& indent) {
  const std::string name(row.name());
  const std::optional<value> content = row.print(&of, defaults_of<options>());
  if (!content) return indent + "# " + name + ": not set\n";
  return indent + name + ": " + file_text(*content, indent) + "\n";
}

}  // namespace

std::string file_text(const map& entries) {
  std::string text;
  for (const entry& one : entries)
    text += key_text(one.key) + ": " + file_text(one.content, "") + "\n";
  return text;
}

std::string effective(const options& of) {
  std::string text;
  for (const option_table& table : all_options()) {
    const std::string indent = table.block.empty() ? "" : "  ";
    if (!table.block.empty()) text += std::string(table.block) + " {\n";
    for (const option& row : table.rows)
      if (row.type.current != nullptr) text += row_text(row, of, indent);
    if (!table.block.empty()) text += "}\n";
  }
  return text;
}

}  // namespace wirebird::config
