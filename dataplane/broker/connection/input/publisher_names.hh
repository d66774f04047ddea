#pragma once

#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <cstdint>

/// The names of publishers behind links (publisher_ref::at_peer). A leaf node can invent any number
/// of names, so shared resources are divided by source: a client, or a whole leaf connection.
namespace wirebird::broker {

/// The peer has relayed the name from another link. The upper half identifies the source.
inline constexpr std::uint64_t relayed_name_bit = std::uint64_t{1} << 63U;
/// This server sets the bit in each name that it reads from a leaf connection, and never sends it.
inline constexpr std::uint64_t leaf_name_bit = std::uint64_t{1} << 62U;
inline constexpr unsigned name_source_shift = 32;

/// Joins the upper bits of two hashes. returns: a name that is not 0 and has neither of those bits.
[[nodiscard]] constexpr std::uint64_t name_within(std::uint64_t source,
                                                  std::uint64_t member) noexcept {
  return source >> (name_source_shift + 2) << name_source_shift | member >> name_source_shift | 1U;
}

[[nodiscard]] constexpr std::uint64_t source_of_name(std::uint64_t name) noexcept {
  if ((name & leaf_name_bit) != 0) return 0;
  return (name & relayed_name_bit) != 0 ? name >> name_source_shift << name_source_shift : name;
}

[[nodiscard]] inline std::uint64_t publisher_source(const publisher_ref& from) noexcept {
  return (from.here != nullptr ? from.here->id() : from.remote) +
         mixed_id(source_of_name(from.at_peer));
}

}  // namespace wirebird::broker
