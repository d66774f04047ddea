#include "control/commands/balancer/template.hh"

#include "control/commands/command_line.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::commands {

namespace {

/// A tag and where it stands in the text.
struct tag {
  char kind = ' ';  ///< `#`, `^`, `/`, or a blank for a text
  std::string_view name{};
  std::size_t begin = 0, end = 0;
};

class filling {
 public:
  explicit filling(std::string_view text) : text_(text) {}

  std::string all(const template_data& data) {
    scope_ = {&data};
    std::string out;
    if (fill({}, true, out)) complain("a section ends that has not begun");
    return out;
  }

 private:
  [[noreturn]] void complain(const std::string& why) const {
    const auto line = 1 + std::ranges::count(text_.substr(0, std::min(at_, text_.size())), '\n');
    throw failure("line " + std::to_string(line) + " of the template: " + why);
  }

  /// returns: a tag with an empty name at the end of the text.
  [[nodiscard]] tag next_tag() const {
    const std::size_t begin = text_.find("{{", at_);
    if (begin == text_.npos) return {.begin = text_.size(), .end = text_.size()};
    const std::size_t close = text_.find("}}", begin);
    if (close == text_.npos) complain("{{ without }}");
    tag found{.name = text_.substr(begin + 2, close - begin - 2), .begin = begin, .end = close + 2};
    if (found.name.empty()) complain("{{}} names nothing");
    if (std::string_view("#^/").find(found.name.front()) != std::string_view::npos) {
      found.kind = found.name.front();
      found.name.remove_prefix(1);
      take_whole_line(found);
    }
    return found;
  }

  /// A tag alone on its line stands for the line with its end.
  void take_whole_line(tag& found) const {
    std::size_t begin = found.begin, end = found.end;
    while (begin > 0 && text_[begin - 1] == ' ') --begin;
    if (begin != 0 && text_[begin - 1] != '\n') return;
    if (end != text_.size() && text_[end] != '\n') return;
    found.begin = begin;
    found.end = std::min(end + 1, text_.size());
  }

  /// Fills in up to the end of section `name` or of the text. returns: whether a section ended.
  bool fill(std::string_view name, bool is_shown, std::string& out) {
    for (;;) {
      const tag found = next_tag();
      if (is_shown) out += text_.substr(at_, found.begin - at_);
      at_ = found.begin;
      if (found.name.empty()) return false;
      if (found.kind == '/' && found.name != name)
        complain("{{/" + std::string(found.name) + "}} is no end of the section around it");
      if (found.kind == ' ' && is_shown) out += text_of(found.name);
      at_ = found.end;
      if (found.kind == '/') return true;
      if (found.kind != ' ') fill_section(found, is_shown, out);
    }
  }

  void fill_section(const tag& found, bool is_shown, std::string& out) {
    const std::size_t begin = at_;
    const auto once = [&](bool is_wanted) {
      at_ = begin;
      if (fill(found.name, is_wanted && is_shown, out)) return;
      at_ = begin;
      complain("{{/" + std::string(found.name) + "}} is missing");
    };
    if (!is_shown) return once(false);  // it may name what only entries of an empty list have
    const std::vector<template_data>* const list = list_of(found.name);
    const bool is_empty = list != nullptr ? list->empty() : text_of(found.name).empty();
    if (found.kind == '^' || is_empty || list == nullptr) {
      once((found.kind == '^') == is_empty);
      return;
    }
    for (const template_data& each : *list) {
      scope_.push_back(&each);
      once(true);
      scope_.pop_back();
    }
  }

  [[nodiscard]] const std::vector<template_data>* list_of(std::string_view name) const {
    for (auto one = scope_.rbegin(); one != scope_.rend(); ++one)
      if (const auto found = (*one)->lists.find(name); found != (*one)->lists.end())
        return &found->second;
    const std::size_t dot = name.find('.');
    if (dot == name.npos || name.ends_with('*')) return nullptr;
    return list_of(std::string(name.substr(0, dot)) + ".*");
  }

  [[nodiscard]] const std::string& text_of(std::string_view name) const {
    for (auto one = scope_.rbegin(); one != scope_.rend(); ++one)
      if (const auto found = (*one)->texts.find(name); found != (*one)->texts.end())
        return found->second;
    complain("there is no " + std::string(name));
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::vector<const template_data*> scope_{};
};

}  // namespace

std::string fill_in(std::string_view text, const template_data& data) {
  return filling(text).all(data);
}

}  // namespace wirebird::commands
