#pragma once

#include <cstdint>

namespace wirebird::broker {

/// How far a walk over a hash_index is.
struct hash_walk {
  std::uint64_t segment = 0;   ///< first of the tags there
  std::uint32_t home = 0;      ///< the next slot there
  std::uint32_t capacity = 0;  ///< of the segment when the walk was there last, as the next
  unsigned depth = 0;
};

}  // namespace wirebird::broker
