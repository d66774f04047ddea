#pragma once

#include "tests/sim/packets.hh"

/// As tests/sim/packets.hh, for IPv6.
namespace wirebird::testing {

inline constexpr unsigned type_ipv6 = 0x86dd;

inline packet_bytes v6(std::string_view text) {
  const ip_address address = ip(text);
  return {address.octets.begin(), address.octets.end()};
}

inline packet_bytes ipv6(std::string_view from, std::string_view to, unsigned next_header,
                         const packet_bytes& payload, unsigned hop_limit = 64) {
  return be32(0x60000000) + be16(static_cast<unsigned>(payload.size())) +
         be16(next_header << 8 | hop_limit) + v6(from) + v6(to) + payload;
}

/// A message of ICMPv6 with its checksum filled in.
inline packet_bytes summed(std::string_view from, std::string_view to, packet_bytes message) {
  const auto size = static_cast<std::uint32_t>(message.size());
  store_be16(message.data() + 2,
             naive_checksum(v6(from) + v6(to) + be32(size) + be32(58) + message));
  return message;
}

inline packet_bytes icmpv6(std::string_view from, std::string_view to, const packet_bytes& message,
                           unsigned hop_limit = 255) {
  return ipv6(from, to, 58, summed(from, to, message), hop_limit);
}

}  // namespace wirebird::testing
