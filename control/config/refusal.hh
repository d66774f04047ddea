#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

namespace wirebird::config {

/// One way to make a refused configuration safe.
struct cure {
  std::string advice;   ///< a sentence, which ends in a colon if lines follow
  std::string lines{};  ///< what to write, separated by line feeds
};

/// The message about a configuration that would admit a peer by accident. `place` is the
/// `FILE:LINE:COLUMN: ` of the cause, or empty if flags are the cause. `danger` is one sentence.
///
/// The first cure must be a flag or lines that nats-server accepts too, because both servers may
/// read one file during a migration.
[[nodiscard]] inline std::string refusal_text(std::string_view place, std::string_view danger,
                                              std::initializer_list<cure> cures) {
  std::string text = std::string(place).append(danger);
  for (const cure& each : cures) {
    text.append("\n  ").append(each.advice);
    if (!each.lines.empty()) text += "\n    ";
    for (const char letter : each.lines)
      text.append(1, letter).append(letter == '\n' ? "    " : "");
  }
  return text;
}

}  // namespace wirebird::config
