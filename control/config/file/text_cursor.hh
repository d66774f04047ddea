#pragma once

#include "control/config/file/value.hh"

#include <cstddef>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

namespace wirebird::config {

/// A file that is no configuration. Thrown and caught within this room.
struct syntax_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Where a reader of configuration text stands. Beyond the end every character is a NUL.
/// A line ends with LF, CR LF or a lone CR; peek() shows a lone CR as LF, take() returns it as it
/// is.
class text_cursor {
 public:
  text_cursor(std::string_view text, std::shared_ptr<const std::string> file) noexcept
      : text_(text), file_(std::move(file)) {}

  [[nodiscard]] bool at_end() const noexcept { return next_ >= text_.size(); }
  [[nodiscard]] char peek() const noexcept {
    if (at_end()) return '\0';
    return text_[next_] == '\r' && !starts_with("\r\n") ? '\n' : text_[next_];
  }
  char take() noexcept;
  [[nodiscard]] bool starts_with(std::string_view what) const noexcept {
    return text_.substr(next_).starts_with(what);
  }
  /// The `count` characters from here on, as many as there are.
  [[nodiscard]] std::string_view ahead(std::size_t count) const noexcept {
    return text_.substr(next_, count);
  }

  void skip_blanks() noexcept;
  /// Comments, and all white space of Unicode.
  void skip_between() noexcept;
  void skip_comment() noexcept;
  /// returns: the bytes of the white space character that stands here; 0: there is none.
  [[nodiscard]] std::size_t space_size() const noexcept;
  void skip_space() noexcept;
  [[nodiscard]] bool at_blank() const noexcept;
  [[nodiscard]] bool at_comment() const noexcept;

  [[nodiscard]] position here() const;
  [[nodiscard]] int line() const noexcept { return line_; }
  /// Throws nats-server's complaint about the current line.
  [[noreturn]] void fail(const std::string& what) const;
  /// Takes one character and throws `before` + that character + `after`.
  [[noreturn]] void fail_at_character(const std::string& before, const std::string& after);

 private:
  std::string_view text_;
  std::shared_ptr<const std::string> file_;
  std::size_t next_ = 0;
  std::size_t line_start_ = 0;
  int line_ = 1;
};

}  // namespace wirebird::config
