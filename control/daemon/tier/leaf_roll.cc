#include "control/daemon/tier/leaf_roll.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control::tier {

void leaf_roll::update(const boost::json::value& leafz, std::int64_t wall_ns) {
  const times before = std::exchange(connected_, {});
  connections_ = list_at(leafz, "/leafs").size();
  has_hub_ = false;
  for (const boost::json::value& each : list_at(leafz, "/leafs")) {
    std::string name = name_at(each, "/name");
    if (name.empty() || is_generated_name(name)) name = name_at(each, "/ip");
    if (flag_at(each, "/is_spoke"))
      has_hub_ = true;
    else if (connected_.size() < connected_max)
      connected_.emplace(std::move(name), wall_ns);
  }
  if (connected_.size() < connected_max)
    for (const auto& [name, listed_ns] : before) lost_.emplace(name, wall_ns);
  std::erase_if(lost_, [&](const auto& each) {
    return has(each.first) || std::chrono::nanoseconds(wall_ns - each.second) > lost_time_max;
  });
  while (lost_.size() > lost_max)
    lost_.erase(std::ranges::min_element(lost_, {}, &times::value_type::second));
}

}  // namespace wirebird::control::tier
