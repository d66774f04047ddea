#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/time.hh"

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::tcp {

/// The path MTUs that ICMP errors have reported, so that the next connection to the same host loses
/// no segments (RFC 1191 6.2). An entry may be displaced, which costs its host one more error. One
/// per stack.
class path_mtu_cache {
 public:
  struct entry {
    ip_address host;
    instant until = instant::min();
    std::uint32_t mtu = 0;
  };

  void remember(const entry& known) noexcept { entries_[index_of(known.host)] = known; }
  /// returns: null if nothing is known about the path to this host.
  [[nodiscard]] const entry* find(const ip_address& host, instant now) const noexcept {
    const entry& found = entries_[index_of(host)];
    return now < found.until && found.host == host ? &found : nullptr;
  }

 private:
  static constexpr unsigned index_bits = 8;

  [[nodiscard]] static std::size_t index_of(const ip_address& host) noexcept {
    constexpr std::uint32_t golden_ratio = 0x9e3779b1;
    const std::uint32_t folded = load_be32(&host.octets[4]) ^ load_be32(&host.octets[12]);
    return folded * golden_ratio >> (32 - index_bits);
  }

  std::array<entry, std::size_t{1} << index_bits> entries_{};
};

}  // namespace wirebird::tcp
