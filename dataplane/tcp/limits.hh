#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>

/// Every number of this room that is not an option, with where it comes from.
namespace wirebird::tcp::limits {

using namespace std::chrono_literals;

// Segment sizes.
/// Peers that announce less are treated as if they announced this: a smaller segment would have
/// hardly any room beside its options (Linux's net.ipv4.tcp_min_snd_mss is the same).
inline constexpr std::uint32_t mss_floor = 48;
/// Smaller segments leave one by one, so that the scheduler sees what they cost.
inline constexpr std::uint32_t large_segment_mss_min = 216;
/// What a peer that announces nothing takes (RFC 9293 3.7.1): 576 - 40 and 1280 - 60.
inline constexpr std::uint32_t mss_default_v4 = 536;
inline constexpr std::uint32_t mss_default_v6 = 1220;
/// IP and TCP headers without options.
inline constexpr std::uint32_t headers_v4 = 20 + 20;
inline constexpr std::uint32_t headers_v6 = 40 + 20;
/// The least path MTU that an ICMP error can bring a connection down to, whatever it says: every
/// IPv4 link that matters carries 552 bytes, and a forged error costs no more than a third of the
/// bytes of a packet (RFC 5927 7.2).
inline constexpr std::uint32_t path_mtu_floor = 552;
/// Where an error says no MTU, and where full segments time out without one (a black hole, RFC 2923
/// 2.1), the next of these is tried (RFC 1191 7.1, less what Ethernet has no use for, plus IPv6's).
inline constexpr std::uint32_t path_mtu_plateaus[] = {1492, 1280, 1006, path_mtu_floor};
inline constexpr unsigned timeouts_before_smaller = 2;
/// The first size that is tried without an error: every path that tunnels IPv6 carries it.
inline constexpr std::uint32_t path_mtu_smaller = 1280;
/// A larger path MTU is tried again after this long (RFC 1191 6.3).
inline constexpr duration path_mtu_ages = std::chrono::minutes(10);

// Windows.
/// Our shift: 65535 << 7 is 8 MiB, room for the window to grow into.
inline constexpr std::uint8_t window_shift = 7;
inline constexpr std::uint8_t window_shift_max = 14;  ///< RFC 7323 2.3
inline constexpr std::uint32_t window_unscaled_max = 65535;
/// IW10: min(10 * MSS, max(2 * MSS, 14600)) (RFC 6928 2).
inline constexpr std::uint32_t initial_window_segments = 10;
inline constexpr std::uint32_t initial_window_bytes = 14600;
/// Output that SND.UNA and its successors can name (the largest window is a little smaller).
inline constexpr std::size_t output_in_reach = std::size_t{1} << 30;
static_assert(window_unscaled_max << window_shift_max < output_in_reach);
/// A window we let a peer open to us: sequence comparison needs less than 2^31 (RFC 7323 2.3).
inline constexpr std::uint32_t congestion_window_max = 1U << 30;

// Retransmission.
inline constexpr duration rto_initial = 1s;             ///< RFC 6298 2.1
inline constexpr duration rto_max = 60s;                ///< RFC 6298 2.5: at least 60 s
inline constexpr unsigned duplicate_acks_for_loss = 3;  ///< RFC 5681 3.2
/// Of a window of a gigabyte in large segments.
inline constexpr unsigned duplicates_counted_max = 1U << 16;
/// Records of what is in flight: a window of 1 MB with every 20th segment lost takes 64.
inline constexpr std::size_t flight_runs_max = 512;
inline constexpr std::size_t flight_runs_kept_idle = 16;
/// A shorter SACK block does not split what left together. Each hole costs a retransmission, and
/// the congestion window counts bytes: holes of one byte would buy hundreds of packets a window.
inline constexpr std::uint32_t sack_island_min = 128;
/// What left within this part of a round trip may share a record: little beside the reordering
/// window, which is a quarter of one.
inline constexpr unsigned flight_grain_fraction = 64;
/// RFC 8985 6.2 step 4: a quarter of the shortest round trip for each false alarm, and a narrow
/// window again after so many recoveries without one.
inline constexpr unsigned reordering_steps_max = 64;
inline constexpr unsigned reordering_kept_recoveries = 16;
/// Times are those of the worker's iterations and of a timer wheel with ticks of a millisecond.
inline constexpr duration reordering_window_min = 1ms;
/// A tail loss probe waits for this long beyond two round trips (RFC 8985 7.2): on a LAN it would
/// cost a timer for every few segments otherwise.
inline constexpr duration tail_probe_slack = 5ms;
inline constexpr unsigned backoff_max = 16;  ///< doublings: any rto_min reaches rto_max
/// See options::steady_timeouts.
inline constexpr duration steady_pause_min = 1s;
/// Nor is it longer than this, or on a very long path than two round trips.
inline constexpr duration steady_pause_max = 3s;
/// An active open goes on for at least this long (RFC 9293 3.8.3, MUST-23).
inline constexpr duration syn_time_min = std::chrono::minutes(3);
/// After a SYN-ACK that had to be repeated the network is taken to be slow (RFC 6298 5.7).
inline constexpr duration rto_after_repeated_syn = 3s;

// Half-open connections: SYN-ACKs leave 0, 1, 3, 7, 15 s after the SYN, forgotten at 31 s.
inline constexpr duration syn_ack_first_wait = 1s;
inline constexpr unsigned syn_ack_tries = 5;

/// SYN-ACKs sent again, and TIME_WAIT entries forgotten, when a timer fires: some 50 us of work.
/// The others follow in the next iterations.
inline constexpr std::size_t syn_acks_per_turn = 128;
inline constexpr std::size_t time_waits_per_turn = 512;

/// SYN cookies are taken for as long as 64 to 128 s after the last one was sent.
inline constexpr duration cookie_period = 64s;
/// For this long after the last cookie, a segment without a valid one gets no reset. A peer repeats
/// its first segment twice in that time, even with an initial timeout of a second.
inline constexpr duration cookie_silence_max = 4s;
/// Accepted cookies that are remembered, so that an old duplicate does not open a connection again:
/// 512 KiB. A segment grows seconds old at most, so this suffices for 10,000 connections a second.
inline constexpr std::size_t spent_cookies_max = 64 * 1024;

// Receiving.
inline constexpr duration delayed_ack = 40ms;  ///< RFC 1122 4.2.3.2: below 500 ms
/// A window grows up to this where the path is long: 100 MB/s over 40 ms.
inline constexpr std::uint32_t receive_window_max = 4 * 1024 * 1024;
static_assert(receive_window_max <= window_unscaled_max << window_shift);
/// A peer that has used up its window this often counts as busy.
inline constexpr std::uint8_t full_windows_of_busy_peer = 2;
/// Memory that a byte of receive window can pin, as frames and blocks are never quite full.
inline constexpr std::uint32_t footprint_per_byte = 2;
/// Text that handlers have not read, or that lies behind a gap, has memory of its own, this part of
/// what output and messages have; all windows together may pin as much for having grown. So peers
/// that fill their windows and stop cost the others nothing: what finds no room is dropped, and its
/// peer sends it again.
inline constexpr std::size_t input_fraction = 16;
inline constexpr std::size_t input_bytes_min = 1024 * 1024;
/// A piece of less than a quarter of the block that it pins is copied: at most four times the
/// payload is ever pinned by what stays.
inline constexpr std::uint32_t small_fraction = 4;
/// Slices that may wait uncopied for a session that reads: twice a receive burst.
inline constexpr std::size_t unread_slices_max = 64;
/// Unread memory may exceed what full-sized frames need (1.5 times the bytes) by this much.
inline constexpr std::size_t footprint_slack = 64 * 1024;
/// Out-of-order pieces of one connection: 256 KiB in segments of 1024 bytes.
inline constexpr std::size_t pieces_max = 256;
inline constexpr std::size_t pieces_kept_idle = 4;
/// They are dropped when RCV.NXT has not moved for so long: seven retransmissions of a peer on a
/// LAN.
inline constexpr duration gap_time_max = 30s;
/// From this part of them on, neighbours are copied together: a window of 4 MiB fits as well.
inline constexpr std::size_t crowded_fraction = 4;
/// With less than 1/4 of the frames left, what stays unread is copied out of its frames; with less
/// than 1/8, all text is.
inline constexpr std::size_t frames_low_fraction = 4;
/// A handler that has read this many offers completely is expected to free its frames at once. Its
/// text stays in frames until 1/16 are left, so it has a reserve that connections which have
/// already stalled cannot take. An incomplete read cancels this many of up to 255 complete ones.
/// A short pause must not cost the reserve, which a connection hardly regains while it loses input.
inline constexpr std::uint8_t reads_to_keep_up = 32;
/// The same for the text of large segments, once this part of the memory for output is in use.
inline constexpr std::size_t large_text_fraction = 32;
/// Segments in order that share an ACK at most, but for those of one burst (RFC 5681 4.2).
inline constexpr unsigned segments_per_ack = 2;
/// Segments that are acknowledged at once after an ACK was delayed to the end of its time: a client
/// that writes one message at a time has one such delay in a thousand.
inline constexpr unsigned quick_acks_after_delay = 1000;

/// Duplicate ACKs sent in one flush: one for each segment of a burst.
inline constexpr unsigned duplicate_acks_per_flush = 32;

// Closing.
/// Orphans keep their output only while at most this part of the arena is in use. No eviction can
/// find them, and open connections begin to save memory at one half.
inline constexpr std::size_t orphan_fraction = 4;
/// How long after close() a peer may leave output untaken; see connection::close_timeout().
inline constexpr duration close_time = 2s;
/// A closed connection keeps its output for at most this long, or for a shorter user timeout.
inline constexpr duration closed_time_max = 2min;

// Answers to strangers.
/// Challenge ACKs (RFC 5961 7) and ACKs for segments outside the window, per connection and second.
inline constexpr unsigned challenge_acks_per_second = 10;
/// Under a lasting flood, resets for unknown connections take this part of the worker's time. They
/// may run so far ahead of that share: 50,000 resets on a TAP device, and over a million on a NIC.
inline constexpr int reset_time_fraction = 4;
inline constexpr duration reset_burst_time = 2s;

/// TS.Recent is not trusted when nothing came for 24 days (RFC 7323 5.5).
inline constexpr duration timestamp_idle_max = 24h * 24;

/// Ephemeral ports for active opens (RFC 6335) and how many are tried. Linux gives its own
/// connections those below (net.ipv4.ip_local_port_range), and may have our address, too.
inline constexpr std::uint16_t ephemeral_port_first = 61'000;
inline constexpr unsigned ephemeral_ports = 4'536;
inline constexpr unsigned ephemeral_tries = 64;

}  // namespace wirebird::tcp::limits
