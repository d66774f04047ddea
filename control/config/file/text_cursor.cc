#include "control/config/file/text_cursor.hh"

#include <algorithm>

namespace wirebird::config {

char text_cursor::take() noexcept {
  if (at_end()) return '\0';
  const bool ends_line = peek() == '\n';
  const char taken = text_[next_++];
  if (ends_line) {
    ++line_;
    line_start_ = next_;
  }
  return taken;
}

bool text_cursor::at_blank() const noexcept {
  return peek() == ' ' || peek() == '\t' || peek() == '\r';
}

bool text_cursor::at_comment() const noexcept {
  return peek() == '#' || starts_with("//");
}

void text_cursor::skip_blanks() noexcept {
  while (at_blank()) take();
}

void text_cursor::skip_comment() noexcept {
  while (!at_end() && peek() != '\n') take();
}

std::size_t text_cursor::space_size() const noexcept {
  const char first = peek();
  if (first == ' ' || (first >= '\t' && first <= '\r')) return 1;
  if (static_cast<unsigned char>(first) < 0x80U) return 0;
  for (const std::string_view space :
       {"\u0085", "\u00a0", "\u1680", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"})
    if (starts_with(space)) return space.size();
  const std::string_view three = ahead(3);
  return three.size() == 3 && three >= "\u2000" && three <= "\u200a" ? 3 : 0;
}

void text_cursor::skip_space() noexcept {
  while (const std::size_t size = space_size())
    for (std::size_t i = 0; i < size; ++i) take();
}

void text_cursor::skip_between() noexcept {
  for (skip_space(); at_comment(); skip_space()) skip_comment();
}

position text_cursor::here() const {
  const auto column = static_cast<int>(next_ - line_start_);
  return {file_, line_, line_ == 1 ? column : column + 1};
}

void text_cursor::fail(const std::string& what) const {
  throw syntax_error("Parse error on line " + std::to_string(line_) + ": '" + what + "'");
}

void text_cursor::fail_at_character(const std::string& before, const std::string& after) {
  const char first = peek();
  std::string shown;
  if (at_end())
    shown = "\\0";
  else if (first == '\n')
    shown = "\\n";
  else if (first == '\r')
    shown = "\\r";
  else
    shown = first;
  take();
  // The other bytes of a character of several, as UTF-8 marks them.
  while ((static_cast<unsigned char>(peek()) & 0xc0U) == 0x80U) shown += take();
  fail(before + "'" + shown + "'" + after);
}

}  // namespace wirebird::config
