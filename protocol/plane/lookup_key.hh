#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace wirebird::protocol::plane {

/// Selects connections for the sections `found_*`: a connection's id, or the result of name_key().
/// Names may collide, so the reader filters the rows again.
using lookup_key = std::uint64_t;

inline constexpr lookup_key name_key_bit = lookup_key{1} << 63U;

/// The FNV-1a hash of a user's name or an MQTT client ID. An empty `account` stands for any.
[[nodiscard]] constexpr lookup_key name_key(std::string_view account,
                                            std::string_view name) noexcept {
  constexpr std::size_t hashed_bytes_max = 256;  // bounds a worker's time for each client
  lookup_key hash = 0xcbf2'9ce4'8422'2325;
  for (const std::string_view part : {account, name})
    for (const char letter : part.substr(0, hashed_bytes_max))
      hash = (hash ^ static_cast<std::uint8_t>(letter)) * 0x100'0000'01b3;
  return hash | name_key_bit;
}

}  // namespace wirebird::protocol::plane
