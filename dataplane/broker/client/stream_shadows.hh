#pragma once

#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <cstddef>
#include <span>
#include <unordered_map>
#include <vector>

namespace wirebird::broker {

/// The shadows of the subscriptions on one worker (subjects/shadow.hh).
class stream_shadows {
 public:
  stream_shadows(subscriptions& interest, interest_copies copies) noexcept
      : interest_(interest), copies_(copies) {}

  /// Gives a subscription one shadow for each of these imports that it overlaps, and no other.
  /// Shadows that it already has stay, so they miss no message. Adjusts `heap_bytes` by the memory
  /// that this takes or frees. requires: the subscription is in the table.
  /// With a `subgroup`, it joins that in its own account and in those of the exporters. Later calls
  /// keep the membership.
  void update(subscription&, const stream_imports& imports, std::string_view subgroup,
              std::size_t& heap_bytes);
  /// returns: its shadows, in the order of the imports.
  [[nodiscard]] std::vector<subscription*> of(const subscription&) const;
  /// Retires all its shadows.
  void remove(subscription&, std::size_t& heap_bytes);

 private:
  struct shadow {
    subscription* entry = nullptr;
    stream_source source;
    std::size_t heap_bytes = 0;
  };

  void retire(std::span<const shadow>, std::size_t& heap_bytes);

  subscriptions& interest_;
  interest_copies copies_;
  std::unordered_map<const subscription*, std::vector<shadow>> by_original_;
};

}  // namespace wirebird::broker
