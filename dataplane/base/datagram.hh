#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/frame.hh"
#include "dataplane/base/time.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace wirebird {

/// IP protocol numbers that we speak.
enum class ip_protocol : std::uint8_t { icmp = 1, tcp = 6, icmpv6 = 58 };

/// The ECN field of an IP header (RFC 3168 5).
enum class ecn_field : std::uint8_t { not_ect, ect1, ect0, ce };

/// The one word that net and tcp share: what an IP packet carries. The frame starts at the first
/// byte of the carried protocol's header and ends at the IP packet's end (link padding is gone); on
/// the way out it has room in front for IP and Ethernet.
struct datagram {
  ip_address source;
  ip_address destination;
  ip_protocol protocol{};
  frame payload;
  ecn_field ecn = ecn_field::not_ect;
};

/// A TCP segment in a received frame that has passed all checks below TCP, except those of its IP
/// addresses. The source and the destination address lie directly in front of the segment.
/// The members have no initialisers, because a lone frame cannot afford to clear a whole burst.
struct segment_location {
  const std::uint8_t* header;  ///< null: the frame needs datagram_source::input()
  std::uint16_t bytes;         ///< up to the end of the IP packet; at least a TCP header
  std::uint8_t offset;         ///< of the header in its frame
  bool is_v4;
  ecn_field ecn;
};

/// The way up: finds the datagrams in received frames. Implemented by net's link.
class datagram_source {
 public:
  /// Takes any frame. returns: a TCP datagram for us, or nothing.
  [[nodiscard]] virtual std::optional<datagram> input(frame&&, instant now) noexcept = 0;
  /// The shortcut for established connections, whose addresses have passed input() before: writes
  /// one location for each frame, and neither changes nor counts anything.
  virtual void locate(std::span<const frame>, segment_location* into) const noexcept = 0;
  /// So many frames have taken that shortcut instead of input().
  virtual void count_located(std::size_t frames) noexcept = 0;

 protected:
  ~datagram_source() = default;
};

/// The Ethernet and IP headers of one flow, with its next hop resolved. The sender stores it; only
/// the sink writes it and decides whether it is still valid.
struct header_template {
  instant valid_until = instant::min();
  std::uint64_t version = 0;             ///< of the sink's routes and neighbours
  std::array<std::uint8_t, 54> bytes{};  ///< Ethernet, then IPv4 or IPv6
  bool is_v4 = false;
  std::uint8_t dscp = 0;         ///< set by the sender, before the first datagram
  bool is_transient = false;     ///< likewise: it serves one datagram, such as a SYN-ACK or a reset
  bool is_interactive = false;   ///< the sender sets it while it sends a short reply
  std::size_t queued_until = 0;  ///< the position behind the flow's last frame in the sink's queue
};

/// The way down: takes datagrams, puts IP and Ethernet in front and queues them for the port.
/// Implemented by net's link and by the simulator's wire.
class datagram_sink {
 public:
  /// Takes the datagram; one that cannot leave is dropped and counted below (as on any wire).
  virtual void output(datagram&&, instant now) = 0;
  /// The same without route and neighbour lookups while `headers` is valid. requires: all datagrams
  /// sent with one template have the same addresses and protocol.
  virtual void output_with(header_template& /*headers*/, datagram&& packet, instant now) {
    output(std::move(packet), now);
  }
  /// A shortcut for output_with(). returns: false if `headers` is not valid; the payload then stays
  /// the caller's.
  [[nodiscard]] virtual bool output_cached(header_template& /*headers*/, frame& /*payload*/,
                                           ecn_field, instant /*now*/) {
    return false;
  }
  /// Datagrams that would be queued without a drop now; a sender stops at 0 and goes on in the next
  /// iteration.
  [[nodiscard]] virtual std::size_t room() const noexcept = 0;
  /// The same for datagrams without attached payload, which a backlog of large ones does not stop.
  [[nodiscard]] virtual std::size_t room_for_small() const noexcept { return room(); }
  /// Whether a transient datagram, which its sender cannot hold back, fits although room() is 0.
  [[nodiscard]] virtual bool has_reserved_slot() const noexcept { return false; }
  /// Asks before a reset for an unknown connection. returns: false if the reset would displace more
  /// important packets; otherwise the sink expects that reset next.
  [[nodiscard]] virtual bool admit_reset() noexcept { return true; }
  /// Whether the flow's next datagram would overtake a backlog, and so needs no room.
  [[nodiscard]] virtual bool may_overtake(const header_template&,
                                          bool /*is_large*/) const noexcept {
    return false;
  }
  /// Largest IP packet that the link carries, bytes (1500 on Ethernet).
  [[nodiscard]] virtual std::uint32_t mtu() const noexcept = 0;

 protected:
  ~datagram_sink() = default;
};

}  // namespace wirebird
