#pragma once

#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>

/// Every size and rate of net, with its arithmetic. All are per link, so per worker.
namespace wirebird::net {

/// Frames queued for the port: 32 bursts, which is 1 ms of 1500-byte packets at 12 Gbit/s and at
/// most 2 MiB of frames.
inline constexpr std::size_t transmit_frames_max = 1024;
static_assert((transmit_frames_max & (transmit_frames_max - 1)) == 0, "a ring, indexed by mask");
/// Connections wait when so many frames are queued. The remaining slots are for packets that would
/// otherwise be dropped, such as SYN-ACKs, resets and ARP replies. A full link takes frames about
/// every 600 us or sooner, so 64 slots last for a steady 100,000 such packets a second.
inline constexpr std::size_t transmit_connection_frames_max = transmit_frames_max - 64;
/// Resets for unknown connections may take half of those slots, or fill a queue up to this length.
inline constexpr std::size_t queued_resets_max =
    (transmit_frames_max - transmit_connection_frames_max) / 2;
inline constexpr std::size_t short_queue_frames = transmit_frames_max / 2;
/// Text of large segments in that queue: less than a millisecond of the kernel's work. A
/// send_limit lowers it.
inline constexpr std::size_t transmit_attached_bytes_max = 2 * 1024 * 1024;
/// Bytes that may overtake that queue before it has to move.
inline constexpr std::size_t overtaking_bytes_max = 64 * 1024;
/// What the wire adds to a frame: the preamble, a VLAN tag, the check sequence and the gap.
inline constexpr std::uint32_t frame_overhead_bytes = 28;

/// Frames of the pool that senders leave alone, so that the port can still refill its receive
/// descriptors and ARP can still answer: two bursts.
inline constexpr std::size_t frames_kept_for_receive = 2 * burst_frames;

/// Jumbo frames. One packet lies in one frame: the port's own MTU sees to that.
inline constexpr std::uint32_t mtu_max = 9216;

/// Addresses of one port, those of balancers included; each packet is compared with all of them.
inline constexpr std::size_t addresses_max = 16;

/// Packets whose fragments are collected at one time: 64 times the MTU. A router sends the
/// fragments of one packet back to back, so few are in use.
inline constexpr std::size_t reassemblies_max = 64;
/// The same for ICMP, whose echo requests may have any size that IP allows: 256 KiB.
inline constexpr std::size_t icmp_reassemblies_max = 4;
inline constexpr std::uint32_t reassembled_bytes_max = 65'535;
/// After this time TCP has sent the segment again.
inline constexpr duration reassembly_time_max = std::chrono::seconds(3);

/// Neighbours that are protected from eviction: a /18 network with every host connected.
inline constexpr std::size_t protected_neighbours_max = 16 * 1024;
/// All neighbours, about 2 MiB. The additional entries match a full SYN queue.
inline constexpr std::size_t neighbours_max = protected_neighbours_max + 4096;
/// A neighbour keeps its protection for this long after a connection's last packet. The next
/// packet of an idle connection resolves an evicted neighbour again.
inline constexpr duration neighbour_protected_for = std::chrono::seconds(60);

/// Packets that wait for one neighbour's address: a first flight (RFC 1122 2.3.2.2 asks for at
/// least the latest one; IW10 and a handshake fit).
inline constexpr std::size_t waiting_frames_per_neighbour_max = 16;
/// Packets that wait for any: an eighth of a worker's frames, whatever is unreachable.
inline constexpr std::size_t waiting_frames_max = 1024;
/// Above this number, only the packets of connections may wait.
inline constexpr std::size_t waiting_transient_frames_max = 768;
static_assert(waiting_frames_per_neighbour_max <= waiting_frames_max);

/// How long an answer is believed. RFC 1122 2.3.2.1 suggests a minute.
inline constexpr duration neighbour_fresh_for = std::chrono::seconds(60);
/// A header template is rebuilt this often, which tells the table that its neighbour is in use.
inline constexpr duration header_template_lifetime = std::chrono::seconds(1);
/// RFC 1122 2.3.2.1: at most one request per second and destination.
inline constexpr duration arp_request_interval = std::chrono::seconds(1);
/// Requests without an answer before the neighbour counts as unreachable.
inline constexpr unsigned arp_requests_max = 3;
/// Packets to an unreachable neighbour are dropped without asking for this long.
inline constexpr duration unreachable_for = std::chrono::seconds(3);

/// IPv6 routers that are remembered. RFC 4861 6.3.4 asks for at least two.
inline constexpr std::size_t routers_max = 8;
/// With several routers, each is asked again this long after its last answer or failure. Three
/// unicast and three multicast requests follow, so a failure is known within 20 s.
inline constexpr duration router_fresh_for = std::chrono::seconds(10);

/// Events per second, and how many may come at once after a pause.
struct rate {
  std::uint32_t per_second;
  std::uint32_t burst;
};
/// Resolutions without an answer: forged sources of a SYN flood must not become a broadcast storm.
inline constexpr rate arp_resolutions{500, 1024};
/// Old neighbours asked to confirm their address: a message to all hosts must not double its
/// packets, nor overflow the receive ring with the answers. All answers arrive on one ring, so the
/// workers of a NIC share this rate.
inline constexpr rate neighbour_probes{1000, 128};
/// Packets of echo replies: any monitoring, no flood.
inline constexpr rate icmp_echoes{1000, 200};
/// ICMP errors sent (RFC 1812 4.3.2.8).
inline constexpr rate icmp_errors{100, 20};
/// Questions for a router of IPv6, while packets have no route.
inline constexpr rate router_solicitations{1, 1};
/// Queries for multicast listeners answered; a router sends one in 125 s (RFC 2710 7.2).
inline constexpr rate listener_reports{2, 4};
/// RFC 5227 2.4: DEFEND_INTERVAL, one announcement per 10 s against a conflict.
inline constexpr duration defend_interval = std::chrono::seconds(10);
/// RFC 5227 2.3: ANNOUNCE_INTERVAL between the two announcements.
inline constexpr duration announce_interval = std::chrono::seconds(2);

/// Quoted bytes of the packet that an ICMP error is about: RFC 1812 4.3.2.3 keeps the error within
/// 576 bytes, which is 20 of IP, 8 of ICMP and these.
inline constexpr std::uint32_t icmp_quote_bytes_max = 548;

}  // namespace wirebird::net
