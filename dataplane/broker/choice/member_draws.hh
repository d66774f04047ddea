#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/subjects/subscription.hh"

#include <cstddef>
#include <cstdint>
#include <span>

/// Random choices among the entries of a queue group, for receiver_choice.
namespace wirebird::broker {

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
                                    const Predicate& may) {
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
