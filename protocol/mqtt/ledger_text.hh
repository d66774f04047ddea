#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>

/// What the two ledgers of a session have in common: ranges of sequences, and lines of words.
namespace wirebird::protocol::mqtt {

/// The first and the last sequence of each range. Ranges neither overlap nor touch.
using sequence_ranges = std::map<std::uint64_t, std::uint64_t>;

inline void add_range(sequence_ranges& to, std::uint64_t first, std::uint64_t last) {
  auto next = to.upper_bound(first);
  if (next != to.begin() && std::prev(next)->second + 1 >= first) first = (--next)->first;
  for (; next != to.end() && next->first <= last + 1; next = to.erase(next))
    last = std::max(last, next->second);
  to.emplace_hint(next, first, last);
}

[[nodiscard]] inline bool covers(const sequence_ranges& ranges, std::uint64_t sequence) {
  const auto behind = ranges.upper_bound(sequence);
  return behind != ranges.begin() && std::prev(behind)->second >= sequence;
}

inline void append_word(std::string& line, std::uint64_t number) {
  line.append(" ").append(std::to_string(number));
}

/// Each range becomes its distance from the previous one, and its length less one.
inline void append_ranges(std::string& line, const sequence_ranges& ranges) {
  std::uint64_t previous = 0;
  for (const auto& [first, last] : ranges) {
    append_word(line, first - previous);
    append_word(line, last - first);
    previous = last;
  }
}

/// Removes the separator too.
inline std::string_view take_until(std::string_view& rest, char separator) noexcept {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

}  // namespace wirebird::protocol::mqtt
