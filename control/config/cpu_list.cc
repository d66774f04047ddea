#include "control/config/cpu_list.hh"

#include "control/config/letters.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::config {

std::optional<std::vector<unsigned>> parse_cpu_list(std::string_view text, std::size_t count_max) {
  std::vector<unsigned> list;
  for (const std::string& part : split(text, ',')) {
    const auto dash = std::min(part.find('-'), part.size());
    const auto first = parse_number<std::uint16_t>(part.substr(0, dash));
    const auto last =
        dash == part.size() ? first : parse_number<std::uint16_t>(part.substr(dash + 1));
    if (!first || !last || *last < *first || list.size() + *last - *first >= count_max) return {};
    for (unsigned number = *first; number <= *last; ++number) list.push_back(number);
  }
  return list;
}

}  // namespace wirebird::config
