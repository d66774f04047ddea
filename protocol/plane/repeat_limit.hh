#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

namespace wirebird::protocol::plane {

/// Limits the log lines about refused routes, which both processes write. A refused server dials
/// again every second, so each text is written once in a period, and the number of different texts
/// in a period is bounded. It belongs to one thread and reads no clock.
class repeat_limit {
 public:
  static constexpr std::chrono::seconds period{60};
  static constexpr std::size_t texts_max = 32;

  /// `now`: on any monotonic clock. returns: the line to write for `text`, if any.
  [[nodiscard]] std::optional<std::string> admit(const std::string& text,
                                                 std::chrono::nanoseconds now) {
    if (written_.empty() || now - began_ >= period) {
      written_.clear();
      began_ = now;
    }
    if (written_.size() > texts_max || !written_.insert(text).second) return std::nullopt;
    if (written_.size() <= texts_max) return text;
    return "More routes were refused; they are not logged for up to a minute";
  }

 private:
  std::chrono::nanoseconds began_{};
  std::set<std::string> written_;
};

}  // namespace wirebird::protocol::plane
