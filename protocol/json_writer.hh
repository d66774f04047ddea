#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::protocol {

/// Appends `value` between quotes, escaped as json_text says.
void append_json_string(std::string& out, std::string_view value);
/// The shortest decimal that reads back as the same number; 0 for NaN and infinities.
[[nodiscard]] std::string json_number(double value);

/// JSON with members in the order in which they are added, one per line, and numbers and strings as
/// Go writes them. `indent`: blanks per level; 0 puts everything on one line. Any thread, one at a
/// time. Strings are escaped as the reference server's writer does it: also `<`, `>`, `&`, U+2028
/// and U+2029, and a byte that is no UTF-8 becomes \ufffd. It allocates.
class json_text {
 public:
  explicit json_text(std::size_t indent = 2) : indent_(indent) {}

  /// The outermost object or one inside an array.
  void begin_object();
  void begin_object(std::string_view key);
  void end_object() { end('}'); }
  void begin_array(std::string_view key);
  void end_array() { end(']'); }

  void add(std::string_view key, std::string_view value);
  void add(std::string_view key, const char* value) { add(key, std::string_view(value)); }
  void add(std::string_view key, bool value);
  void add(std::string_view key, double value);
  template <std::integral Number>
  void add(std::string_view key, Number value) {
    begin_member(key);
    text_ += std::to_string(value);
  }
  void add(std::string_view key, std::span<const std::string> values);
  /// `json` is a whole JSON value.
  void add_json(std::string_view key, std::string_view json);
  void add_null(std::string_view key);
  /// Adds no member if the value is empty.
  void add_unless_empty(std::string_view key, std::string_view value) {
    if (!value.empty()) add(key, value);
  }
  template <std::integral Number>
  void add_unless_zero(std::string_view key, Number value) {
    if (value != Number{}) add(key, value);
  }
  /// An element of an array.
  void element(std::string_view value);

  /// requires: every begin has its end.
  [[nodiscard]] std::string take() && { return std::move(text_); }

 private:
  void begin_value();
  void begin_member(std::string_view key);
  void begin(char bracket);
  void end(char bracket);
  void new_line();

  std::size_t indent_;
  std::size_t depth_ = 0;
  bool is_empty_ = true;  ///< nothing in the innermost object or array yet
  std::string text_;
};

/// A json_text for one object on one line, which it opens and closes itself.
class json_object_writer : public json_text {
 public:
  json_object_writer() : json_text(0) { begin_object(); }

  using json_text::add;
  void add(std::string_view key, json_object_writer&& object) {
    add_json(key, std::move(object).finish());
  }

  // Nothing for an empty value.
  void add_if_set(std::string_view key, std::string_view value) { add_unless_empty(key, value); }
  void add_if_set(std::string_view key, std::span<const std::string> values) {
    if (!values.empty()) add(key, values);
  }

  /// The whole object; nothing can be added after it.
  [[nodiscard]] std::string finish() && {
    end_object();
    return std::move(*this).take();
  }
};

}  // namespace wirebird::protocol
