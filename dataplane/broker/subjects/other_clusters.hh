#pragma once

#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/subjects/subject_table.hh"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// On this subject, each outbound gateway has a queue group with the name of its cluster, so that
/// all workers know the names. It is hidden like those of reply_targets.hh.
inline constexpr std::string_view other_clusters_subject = "_GR_. all";

/// returns: the clusters that this server has gateways to, the nearest first. The names are valid
/// until the table changes.
[[nodiscard]] inline std::vector<std::string_view> other_clusters(const subject_table& table) {
  const subject_entry* const entry = table.find_entry(other_clusters_subject);
  if (entry == nullptr) return {};
  std::vector<std::pair<std::uint32_t, std::string_view>> ranked;
  for (const queue_group* const group : entry->groups.items())
    ranked.emplace_back(peer_of(*group->remotes.items().front()).rank, group->text());
  std::sort(ranked.begin(), ranked.end());
  std::vector<std::string_view> names;
  names.reserve(ranked.size());
  for (const auto& [rank, name] : ranked) names.push_back(name);
  return names;
}

}  // namespace wirebird::broker
