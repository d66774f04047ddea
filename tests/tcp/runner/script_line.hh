#pragma once

#include "tests/tcp/dialogue.hh"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::tcp {

/// One line of a script: a pause, what happens then, and its words (scripts/README.md).
class script_line {
 public:
  /// throws: std::invalid_argument for what no script may say; so do the functions below.
  explicit script_line(std::string_view text);

  /// A line without any event, such as a comment.
  [[nodiscard]] bool empty() const noexcept { return event_.empty(); }
  [[nodiscard]] duration pause() const noexcept { return pause_; }
  [[nodiscard]] const std::string& event() const noexcept { return event_; }
  /// The words behind the event; without `=` the second part is empty.
  [[nodiscard]] const std::vector<std::pair<std::string, std::string>>& words() const noexcept {
    return words_;
  }
  [[nodiscard]] std::string value_of(std::string_view name, std::string_view otherwise) const;

  /// What a line about a segment says. The text is `length` bytes that script_text() gives.
  struct spoken_segment {
    spoken what;
    std::optional<std::uint32_t> length;  ///< not said: any
    std::uint16_t port;                   ///< of the peer
    bool has_push = false;                ///< else a PSH does not matter
  };
  [[nodiscard]] spoken_segment segment() const;

 private:
  duration pause_{};
  std::string event_;
  std::vector<std::pair<std::string, std::string>> words_;
};

/// `15ms`, `2s`.
[[nodiscard]] duration duration_in(const std::string& text);
[[nodiscard]] std::uint32_t number_in(const std::string& text);
/// The bytes [begin, end) of the stream that every side of a script writes; the first one is 1.
[[nodiscard]] std::string script_text(std::uint32_t begin, std::uint32_t end);

}  // namespace wirebird::tcp
