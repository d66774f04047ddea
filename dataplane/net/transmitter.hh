#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/net/counters.hh"
#include "dataplane/net/formats/arp.hh"
#include "dataplane/net/formats/ethernet.hh"
#include "dataplane/net/formats/icmpv6.hh"
#include "dataplane/net/neighbours.hh"
#include "dataplane/net/transmit_queue.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::net {

/// The ends of a packet whose next hop is known.
struct known_path {
  ip_address ours;
  ip_address theirs;
  mac_address mac;  ///< of the next hop
};

/// The way down: route, IP header, neighbour, Ethernet header, and the queue in front of the port.
/// What cannot leave is dropped and counted. Part of a link, on its worker.
class transmitter final : private neighbour_output {
 public:
  /// `mtu`: bytes of IP packet. What it refers to outlives it.
  transmitter(const address_plan&, std::uint32_t mtu, packet_queue&, timer_wheel&, random&,
              counters&);

  /// As link::output().
  void send(datagram&&, instant now, std::uint8_t dscp = 0,
            neighbour_use = neighbour_use::transient) noexcept;
  /// As link::output_with().
  void send_with(header_template&, datagram&&, instant now) noexcept;
  [[nodiscard]] bool send_cached(header_template&, frame& payload, ecn_field, instant now) noexcept;
  /// Sends a message of ICMP or ICMPv6, as the family is, and computes its checksum.
  /// requires: headroom for IP and Ethernet.
  void send_icmp(frame&& message, const known_path&) noexcept;
  /// Sends a message of any size, which consists of `front` and `rest` and has its checksum. It is
  /// dropped unless all fragments fit into the queue. requires: `front` has at most 8 bytes.
  void send_icmp_in_fragments(byte_view front, byte_view rest, const known_path&) noexcept;
  /// returns: the packets that send_icmp_in_fragments() makes of so many bytes.
  [[nodiscard]] std::uint32_t fragments_for(std::uint32_t bytes, bool is_v4) const noexcept {
    return (bytes - 1) / fragment_bytes(is_v4) + 1;
  }
  /// `carrier` is any frame, whose bytes are replaced; `sent` counts the packet if there is one.
  void send_arp(frame&& carrier, const arp_packet&, const mac_address& to, counter& sent) noexcept;
  void send_discovery(const discovery_message&, const known_path&) noexcept;
  void send_to_group(const discovery_message& message, const ip_address& from,
                     const ip_address& group) noexcept {
    send_discovery(message, {from, group, mac_of_group(group)});
  }
  /// Of IPv6, unless the operator has named one; rate limited.
  void ask_for_router(instant now) noexcept;

  /// Asks a neighbour for its Ethernet address, whatever the table knows.
  void probe(const ip_address& wanted, const mac_address& ask) noexcept { request(wanted, ask); }

  /// As those of link.
  [[nodiscard]] std::size_t room() const noexcept {
    return transmit_.has_much_text() ? 0 : room_for_small();
  }
  [[nodiscard]] std::size_t room_for_small() const noexcept;
  [[nodiscard]] bool has_reserved_slot() const noexcept;
  [[nodiscard]] bool may_overtake(const header_template&, bool is_large) const noexcept;
  bool flush(std::size_t allowed_bytes = SIZE_MAX) noexcept;
  [[nodiscard]] transmit_queue& queued() noexcept { return transmit_; }
  [[nodiscard]] bool has_queued() const noexcept { return !transmit_.empty(); }

  [[nodiscard]] const mac_address& mac() const noexcept { return mac_; }
  [[nodiscard]] std::uint32_t mtu() const noexcept { return mtu_; }
  [[nodiscard]] frame new_frame() noexcept { return frames_.take(); }
  [[nodiscard]] neighbours& table() noexcept { return neighbours_; }
  [[nodiscard]] const neighbours& table() const noexcept { return neighbours_; }

 private:
  void request(const ip_address& wanted, const mac_address& ask) noexcept override;
  void transmit(frame&&, const mac_address& to) noexcept override;
  [[nodiscard]] bool has_room_for_probe() const noexcept override { return transmit_.room() > 1; }
  [[nodiscard]] bool is_valid(const header_template& headers, instant now) const noexcept {
    return now < headers.valid_until && headers.version == version();
  }
  [[nodiscard]] std::uint32_t fragment_bytes(bool is_v4) const noexcept;
  void send_behind(header_template&, frame payload, ecn_field) noexcept;
  void enqueue(frame&&, const ethernet_header&) noexcept;
  /// requires: the frame has all its headers.
  void enqueue(frame&&, header_template* flow = nullptr) noexcept;
  [[nodiscard]] std::uint64_t version() const noexcept {
    return plan_.version() + neighbours_.version();
  }
  /// returns: false when there is no route, or the next hop is not resolved.
  [[nodiscard]] bool rebuild(header_template&, const datagram&, instant now) noexcept;

  const address_plan& plan_;
  packet_queue& queue_;
  frame_pool& frames_ = queue_.frames();
  counters& counts_;
  const mac_address mac_;
  const std::uint32_t mtu_;
  const bool sends_bursts_ = queue_.capabilities().sends_bursts;
  std::uint16_t identification_;  ///< of the next packet; free to choose where DF is set (RFC 6864)
  rate_limit solicitations_{router_solicitations};
  transmit_queue transmit_;
  neighbours neighbours_;
};

/// Puts the header of the addresses' family in front. requires: headroom for IP and Ethernet.
void prepend_ip(datagram&, std::uint16_t identification, std::uint8_t dscp = 0) noexcept;

}  // namespace wirebird::net
