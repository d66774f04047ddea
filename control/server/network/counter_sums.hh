#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// Counters summed over all workers, by name, in the first worker's order.
class counter_sums {
 public:
  void add(std::string_view name, std::uint64_t value) {
    const auto known = std::find_if(sums_.begin(), sums_.end(),
                                    [name](const auto& entry) { return entry.first == name; });
    if (known != sums_.end())
      known->second += value;
    else
      sums_.emplace_back(name, value);
  }
  [[nodiscard]] std::uint64_t sum_of(std::string_view name) const {
    for (const auto& [known, sum] : sums_)
      if (known == name) return sum;
    return 0;
  }
  /// `title: name=sum name=sum ...`
  [[nodiscard]] std::string text(std::string title, bool with_zeros) const {
    title += ':';
    for (const auto& [name, sum] : sums_) {
      if (sum == 0 && !with_zeros) continue;
      title += ' ';
      title += name;
      title += '=' + std::to_string(sum);
    }
    return title;
  }

 private:
  std::vector<std::pair<std::string_view, std::uint64_t>> sums_;
};

}  // namespace wirebird::agent
