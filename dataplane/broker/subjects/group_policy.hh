#pragma once

#include <cstdint>

namespace wirebird::broker {

/// How a queue group picks the member for a message (docs/queue-groups.md).
struct group_policy {
  enum class choice : std::uint8_t {
    random,
    local,   ///< at random, but the clients of this server come first
    sticky,  ///< by the rank of the members for the key of the message
  };
  choice kind = choice::random;
  std::uint16_t token = 0;  ///< the token that is the key, counted from 1; 0: the whole subject

  [[nodiscard]] bool is_random() const noexcept { return kind == choice::random; }
  [[nodiscard]] bool is_sticky() const noexcept { return kind == choice::sticky; }
};

}  // namespace wirebird::broker
