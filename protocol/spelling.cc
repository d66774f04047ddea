#include "protocol/spelling.hh"

#include <algorithm>
#include <cctype>
#include <vector>

namespace wirebird::protocol {

namespace {

/// Counts inserted, deleted, replaced and swapped letters. Letter case makes no difference, nor
/// does `-` in place of `_`.
std::size_t edit_distance(std::string_view word, std::string_view name) {
  const std::size_t width = name.size() + 1;
  std::vector<std::size_t> costs((word.size() + 1) * width);
  const auto cost = [&](std::size_t row, std::size_t column) -> std::size_t& {
    return costs[row * width + column];
  };
  const auto folded = [](char letter) {
    return letter == '-' ? '_' : std::tolower(static_cast<unsigned char>(letter));
  };
  const auto agree = [&](std::size_t row, std::size_t column) {
    return folded(word[row - 1]) == folded(name[column - 1]);
  };
  for (std::size_t i = 0; i <= word.size(); ++i)
    for (std::size_t k = 0; k <= name.size(); ++k) {
      cost(i, k) = i == 0 || k == 0 ? i + k
                                    : std::min({cost(i - 1, k) + 1, cost(i, k - 1) + 1,
                                                cost(i - 1, k - 1) + (agree(i, k) ? 0U : 1U)});
      if (i > 1 && k > 1 && agree(i, k - 1) && agree(i - 1, k))
        cost(i, k) = std::min(cost(i, k), cost(i - 2, k - 2) + 1);
    }
  return cost(word.size(), name.size());
}

}  // namespace

nearest_name::nearest_name(std::string_view word) noexcept
    : word_(word), bound_(word.size() > 5 ? 3 : 2) {}

void nearest_name::consider(std::string_view names) {
  while (!names.empty()) {
    const std::string_view name = names.substr(0, names.find(' '));
    names.remove_prefix(std::min(name.size() + 1, names.size()));
    const std::size_t shorter = std::min(name.size(), word_.size());
    // A single letter is similar to every other letter.
    if (shorter < 2 || std::max(name.size(), word_.size()) - shorter >= bound_) continue;
    const std::size_t distance = edit_distance(word_, name);
    if (distance >= bound_) continue;
    best_ = name;
    bound_ = distance;
  }
}

std::string nearest_name::hint(std::string_view prefix) const {
  if (best_.empty()) return "";
  return std::string("; hint: did you mean \"").append(prefix).append(best_).append("\"?");
}

std::string spelling_hint(std::string_view word, std::string_view names) {
  nearest_name nearest(word);
  nearest.consider(names);
  return nearest.best() == word ? "" : nearest.hint();
}

std::string_view option_name_in(std::string_view argument) noexcept {
  argument.remove_prefix(std::min(argument.find_first_not_of('-'), argument.size()));
  return argument.substr(0, argument.find('='));
}

}  // namespace wirebird::protocol
