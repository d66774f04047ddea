#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::steering {

/// The hash by which network cards spread flows over queues (Toeplitz, as Microsoft's "Verifying
/// the RSS Hash Calculation" defines it), computed here: with a card's key the numbers are the
/// card's. Over addresses and ports of TCP. Immutable: any thread. One lookup for each byte.
class toeplitz {
 public:
  /// As long as the longest that a card takes.
  using key = std::array<std::uint8_t, 52>;
  /// Two addresses of IPv6 and two ports.
  static constexpr std::size_t input_bytes_max = 36;

  explicit toeplitz(const key&) noexcept;

  /// Whether either port number alone reaches all 128 entries of the smallest usual RSS table. The
  /// hash is linear, so some random keys send all connections between two hosts to a few workers.
  [[nodiscard]] static bool spreads_ports(const key&) noexcept;

  /// `input`: source address, destination address, source port, destination port, in network order.
  template <std::size_t Bytes>
  [[nodiscard]] std::uint32_t operator()(
      const std::array<std::uint8_t, Bytes>& input) const noexcept {
    static_assert(Bytes <= input_bytes_max);
    std::uint32_t hash = 0;
    for (std::size_t i = 0; i < Bytes; ++i) hash ^= of_byte_[i][input[i]];
    return hash;
  }

 private:
  /// What each value of each byte adds: 36 KiB, of which IPv4 reads 12.
  std::array<std::array<std::uint32_t, 256>, input_bytes_max> of_byte_{};
};

}  // namespace wirebird::steering
