#include "protocol/json_writer.hh"

#include "protocol/utf8.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace wirebird::protocol {
namespace {

constexpr std::string_view hex = "0123456789abcdef";

void append_code(std::string& out, unsigned code) {
  out += "\\u";
  for (const unsigned shift : {12U, 8U, 4U, 0U}) out += hex[(code >> shift) & 0xf];
}

void append_ascii(std::string& out, char byte) {
  switch (byte) {
    case '"':
    case '\\': (out += '\\') += byte; return;
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    case '<':
    case '>':
    case '&': append_code(out, static_cast<unsigned char>(byte)); return;
    default: break;
  }
  if (static_cast<unsigned char>(byte) < 0x20)
    append_code(out, static_cast<unsigned char>(byte));
  else
    out += byte;
}

// What stands for itself, and all that most texts consist of.
bool is_plain(char byte) noexcept {
  return byte >= ' ' && byte < '\x7f' && byte != '"' && byte != '\\' && byte != '<' &&
         byte != '>' && byte != '&';
}

}  // namespace

void append_json_string(std::string& out, std::string_view value) {
  out += '"';
  while (!value.empty()) {
    const auto plain = static_cast<std::size_t>(
        std::find_if_not(value.begin(), value.end(), is_plain) - value.begin());
    out += value.substr(0, plain);
    value.remove_prefix(plain);
    if (value.empty()) break;
    const std::size_t length = utf8_length(value);
    const std::string_view scalar = value.substr(0, length);
    if (length == 0)
      append_code(out, 0xfffd);
    else if (length == 1)
      append_ascii(out, value.front());
    else if (scalar == "\u2028" || scalar == "\u2029")
      append_code(out, scalar == "\u2028" ? 0x2028 : 0x2029);
    else
      out += scalar;
    value.remove_prefix(length == 0 ? 1 : length);
  }
  out += '"';
}

std::string json_number(double value) {
  if (!std::isfinite(value)) return "0";
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
  return {text.data(), end};
}

void json_text::new_line() {
  if (indent_ == 0) return;
  text_ += '\n';
  text_.append(indent_ * depth_, ' ');
}

void json_text::begin_value() {
  if (depth_ == 0) return;
  if (!is_empty_) text_ += ',';
  is_empty_ = false;
  new_line();
}

void json_text::begin_member(std::string_view key) {
  begin_value();
  append_json_string(text_, key);
  text_ += indent_ == 0 ? ":" : ": ";
}

void json_text::begin(char bracket) {
  text_ += bracket;
  ++depth_;
  is_empty_ = true;
}

void json_text::end(char bracket) {
  --depth_;
  if (!is_empty_) new_line();
  is_empty_ = false;
  text_ += bracket;
}

void json_text::begin_object() {
  begin_value();
  begin('{');
}

void json_text::begin_object(std::string_view key) {
  begin_member(key);
  begin('{');
}

void json_text::begin_array(std::string_view key) {
  begin_member(key);
  begin('[');
}

void json_text::add(std::string_view key, std::string_view value) {
  begin_member(key);
  append_json_string(text_, value);
}

void json_text::add(std::string_view key, bool value) {
  begin_member(key);
  text_ += value ? "true" : "false";
}

void json_text::add(std::string_view key, double value) {
  begin_member(key);
  text_ += json_number(value);
}

void json_text::add(std::string_view key, std::span<const std::string> values) {
  begin_array(key);
  for (const std::string& value : values) element(value);
  end_array();
}

void json_text::add_json(std::string_view key, std::string_view json) {
  begin_member(key);
  text_ += json;
}

void json_text::add_null(std::string_view key) {
  begin_member(key);
  text_ += "null";
}

void json_text::element(std::string_view value) {
  begin_value();
  append_json_string(text_, value);
}

}  // namespace wirebird::protocol
