#pragma once

#include "dataplane/broker/connection/back_pressure/wait_ids.hh"

#include <algorithm>
#include <bit>
#include <cstdint>

/// The id of a wait for a peer also carries that peer's allowance, rounded down to a power of two.
/// So the admission gates of all workers can keep within the memory of a small peer.
namespace wirebird::broker {

inline constexpr unsigned allowance_shift = 54;  ///< above the level
inline constexpr unsigned allowance_exponent_max = 63;

/// `bytes`: 0 if the peer has named no allowance. requires: is_routed(id).
[[nodiscard]] constexpr std::uint64_t with_allowance(std::uint64_t id,
                                                     std::uint64_t bytes) noexcept {
  const auto exponent = static_cast<unsigned>(std::bit_width(bytes));
  return id | std::uint64_t{std::min(exponent, allowance_exponent_max)} << allowance_shift;
}

/// returns: UINT64_MAX if the id has no allowance.
[[nodiscard]] constexpr std::uint64_t allowance_in(std::uint64_t id) noexcept {
  const std::uint64_t exponent = is_routed(id) ? id >> allowance_shift & allowance_exponent_max : 0;
  return exponent == 0 ? UINT64_MAX : std::uint64_t{1} << (exponent - 1);
}

}  // namespace wirebird::broker
