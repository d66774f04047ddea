#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

/// The random choice of a queue member.
namespace wirebird::broker {

/// returns: the index of an entry, each with the chance of its weight. requires: there is one.
inline std::size_t draw_member(const group_members& group, random& choices) noexcept {
  if (group.all.size() == 1) return 0;
  std::uint64_t drawn = choices.below(group.weight);
  for (std::size_t index = 0; index < group.remotes; ++index) {
    if (drawn < group.all[index]->weight) return index;
    drawn -= group.all[index]->weight;
  }
  // A weight may have changed since the list was made.
  return std::min<std::size_t>(group.remotes + drawn, group.all.size() - 1);
}

/// Calls `offer(entry)` for the entries other than the one at `refused`, those of this worker
/// first, until it returns true. returns: whether one has taken the message.
template <typename Offer>
bool serve_others(const group_members& group, std::size_t refused, const Offer& offer) {
  const std::size_t locals = group.all.size() - group.remotes;
  for (std::size_t tried = 0; tried < group.all.size(); ++tried) {
    const std::size_t next =
        tried < locals
            ? group.remotes + (refused + locals - group.remotes % locals + tried) % locals
            : (refused + tried) % group.remotes;
    if (next != refused && offer(*group.all[next])) return true;
  }
  return false;
}

/// Offers a message to one entry after another, beginning at a random one and whatever their
/// weights. returns: whether one has taken it.
template <typename Offer>
[[gnu::noinline]] bool serve_any(std::span<subscription* const> entries, random& choices,
                                 const Offer& offer) {
  const std::size_t first = entries.size() > 1 ? choices.below(entries.size()) : 0;
  for (std::size_t i = 0; i < entries.size(); ++i)
    if (offer(*entries[(first + i) % entries.size()])) return true;
  return false;
}

/// Chooses one of the entries for which `may(entry)` holds, each with the chance of its weight.
/// returns: null when there is none.
template <typename Predicate>
const subscription* choose_weighted(std::span<subscription* const> entries, random& choices,
                                    Predicate&& may) {
  std::uint64_t weight = 0;
  const subscription* chosen = nullptr;
  for (const subscription* const one : entries) {
    if (one->retired || !may(*one)) continue;
    weight += one->weight;
    if (choices.below(weight) < one->weight) chosen = one;
  }
  return chosen;
}

}  // namespace wirebird::broker
