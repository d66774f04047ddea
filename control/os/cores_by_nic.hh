#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace wirebird {

/// Divides at most `count` cores between NICs, for the server and for `wirebird host`. Both types
/// have a NUMA `node`. A NIC whose node is unknown is near the nodes without a NIC.
template <typename Core, typename Nic>
[[nodiscard]] std::vector<std::vector<Core>> cores_by_nic(std::vector<Core> left,
                                                          const std::vector<Nic>& nics,
                                                          std::size_t count,
                                                          bool uses_other_nodes) {
  const std::size_t total = left.size();
  std::vector<std::vector<Core>> taken(nics.size());
  const auto is_near = [&](const Nic& nic, const Core& core) {
    const auto is_there = [&](const Nic& any) { return any.node == core.node; };
    return nic.node ? is_there(nic) : std::ranges::none_of(nics, is_there);
  };
  const auto fill_up_to = [&](std::size_t most, bool from_any_node) {
    for (std::size_t size = 0; size < most; ++size)
      for (std::size_t i = 0; i < nics.size() && count > 0; ++i) {
        const auto core = std::ranges::find_if(
            left, [&](const auto& one) { return from_any_node || is_near(nics[i], one); });
        if (taken[i].size() != size || core == left.end()) continue;
        taken[i].push_back(*core);
        left.erase(core);
        --count;
      }
  };
  fill_up_to(1, false);
  fill_up_to(1, true);
  fill_up_to(total, false);
  if (uses_other_nodes) fill_up_to(total, true);
  return taken;
}

}  // namespace wirebird
