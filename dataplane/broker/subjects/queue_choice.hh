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

/// Serves one member of a queue group. Every member has the same chance, wherever it is:
/// `offer(entry)` is called for a member of this worker, or for the entry that stands for the
/// members of another worker or server. If it returns false, the other entries are tried, those of
/// this worker first. returns: whether one has taken the message.
template <typename Offer>
bool serve_one(const group_members& group, random& choices, const Offer& offer) {
  const std::size_t size = group.all.size();
  if (size == 0) return false;
  const std::size_t first = draw_member(group, choices);
  for (std::size_t next = first, tried = 0; !offer(*group.all[next]);) [[unlikely]] {
    const std::size_t locals = size - group.remotes;
    do {
      if (tried == size) return false;
      next = tried < locals
                 ? group.remotes + (first + locals - group.remotes % locals + tried) % locals
                 : (first + tried) % group.remotes;
      ++tried;
    } while (next == first);
  }
  return true;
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

/// Chooses another worker whose clients have members, after those of `tried`, a bit each, had none
/// left. returns: the entry that stands for them, or null.
inline const subscription* choose_untried(const group_members& group, std::uint64_t tried,
                                          random& choices) {
  return choose_weighted(group.clients().remote(), choices, [tried](const subscription& one) {
    return (tried >> one.number & 1) == 0;
  });
}

}  // namespace wirebird::broker
