#include "dataplane/steering/toeplitz.hh"

#include <bitset>

namespace wirebird::steering {

namespace {

/// 32 bits of the key from this bit on.
std::uint32_t window(const toeplitz::key& key, std::size_t first_bit) noexcept {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < 5; ++i) bits = bits << 8 | key[first_bit / 8 + i];
  return static_cast<std::uint32_t>(bits >> (8 - first_bit % 8));
}

}  // namespace

toeplitz::toeplitz(const key& secret) noexcept {
  static_assert(input_bytes_max + 4 <= std::tuple_size_v<key>);
  for (std::size_t i = 0; i < input_bytes_max; ++i)
    for (std::size_t value = 0; value < 256; ++value)
      for (std::size_t bit = 0; bit < 8; ++bit)
        if ((value >> (7 - bit) & 1) != 0) of_byte_[i][value] ^= window(secret, 8 * i + bit);
}

bool toeplitz::spreads_ports(const key& secret) noexcept {
  constexpr std::array<std::size_t, 4> port_offsets{8, 10, 32, 34};  // for IPv4, then for IPv6
  for (const std::size_t offset : port_offsets) {
    std::bitset<128> reached(1);
    // These bits vary among 2,048 adjacent ports, of which Linux connects from the even ones.
    for (std::size_t bit = 5; bit < 15; ++bit) {
      const std::size_t change = window(secret, 8 * offset + bit) % reached.size();
      for (std::size_t entry = 0; entry < reached.size(); ++entry)
        if (reached[entry]) reached[entry ^ change] = true;
    }
    if (!reached.all()) return false;
  }
  return true;
}

}  // namespace wirebird::steering
