#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <optional>

namespace wirebird::net {
class address_plan;
}

namespace wirebird::worker {

/// The two ends of an IP packet. Ports are 0 where none follow the IP header.
struct packet_ends {
  endpoint source;
  endpoint destination;
  std::uint8_t protocol = 0;
  byte_view payload;  ///< empty in all fragments but the first
};

/// `frame`: Ethernet. returns: nothing unless it carries an IP header.
[[nodiscard]] std::optional<packet_ends> ends_of(byte_view frame) noexcept;

/// The frames that a capture records. Without any setting: all frames. Its functions take any
/// bytes as an Ethernet frame, because a capture must also show what the stack refuses.
struct capture_filter {
  std::optional<ip_address> address;  ///< of either end
  std::uint16_t port = 0;             ///< TCP or UDP, of either end; 0: any

  /// Whether the packet matches, or is an ICMP error that quotes a packet that matches. Only the
  /// first fragment of a packet has a port.
  [[nodiscard]] bool wants(byte_view frame) const noexcept;
  /// Whether the frame is ARP or neighbour discovery on which matching packets depend: about the
  /// peer or its gateway. If the filter names no peer, that is all which involves our addresses.
  [[nodiscard]] bool wants_resolution(byte_view frame, const net::address_plan&,
                                      instant now) const noexcept;
};

}  // namespace wirebird::worker
