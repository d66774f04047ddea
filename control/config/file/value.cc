#include "control/config/file/value.hh"

#include <array>
#include <charconv>

namespace wirebird::config {

namespace {

std::string printed_number(double number) {
  std::array<char, 64> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), number).ptr;
  return {text.data(), end};
}

struct printer {
  std::string operator()(bool truth) const { return truth ? "true" : "false"; }
  std::string operator()(std::int64_t number) const { return std::to_string(number); }
  std::string operator()(double number) const { return printed_number(number); }
  std::string operator()(const std::string& text) const { return text; }
  std::string operator()(const datetime& date) const { return date.text; }
  std::string operator()(const array& elements) const {
    std::string text = "[";
    for (const value& element : elements) {
      if (text.size() > 1) text += ' ';
      text += printed(element);
    }
    return text + "]";
  }
  std::string operator()(const map& entries) const {
    std::string text = "map[";
    for (const entry& one : entries) {
      if (text.size() > 4) text += ' ';
      text += one.key + ":" + printed(one.content);
    }
    return text + "]";
  }
};

}  // namespace

std::string placed(const position& where, const std::string& reason) {
  if (where.file == nullptr) return reason;
  return *where.file + ":" + std::to_string(where.line) + ":" + std::to_string(where.column) +
         ": " + reason;
}

std::string_view type_name(const value& of) noexcept {
  constexpr std::array<std::string_view, 7> names{
      "bool",
      "int64",
      "float64",
      "string",
      "time.Time",
      "[]interface {}",
      "map[string]interface {}",
  };
  return names[of.content.index()];
}

std::string printed(const value& of) {
  return std::visit(printer{}, of.content);
}

}  // namespace wirebird::config
