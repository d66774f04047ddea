#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>

/// The constants of flow control, in the order of dataplane/FLOW_CONTROL.md. A fraction of N means
/// one part in N. tests/worker/flow_limits_test.cc asserts their relations to the constants of
/// higher layers. Keep this header out of widely used headers, so that tuning recompiles little.
namespace wirebird {

using namespace std::chrono_literals;

/// One read of a busy publisher. A publisher finds out that it must wait only after it has sent.
inline constexpr std::uint64_t publisher_read_bytes = arena::block_bytes_max;

// Receive credit (tcp/congestion/receive_credit.hh).
/// The payload of a full segment on Ethernet, with IPv4 and timestamps.
inline constexpr std::uint32_t usual_mss = 1448;
/// The rest of the receive ring is for ACKs, for the smallest windows and for headroom.
inline constexpr std::uint32_t credit_bytes_per_frame = usual_mss / 3;
/// A window cannot be taken back, and many new connections may begin to send at once.
inline constexpr std::uint32_t receive_window_min = 8 * 1024;
/// A quiet client waits behind the whole credit, so only a part is used while one is active.
inline constexpr std::uint32_t quiet_divisor = 4;
/// A thread that polls for window updates sees them late, which the shortest round trip does not
/// show. With the usual credit, that thread and the worker would take turns waiting for each other.
inline constexpr std::uint32_t software_peer_factor = 2;
/// Smaller parts of the whole credit mean so many senders that their own segments fill a third of
/// the ring. These parts shrink as they do beside a quiet client.
inline constexpr std::uint32_t crowded_part_bytes = 6 * 1024;
/// An epoch ends after this many credits of input. One burst therefore earns only a small window.
inline constexpr std::uint32_t credits_per_epoch = 4;
/// The input over which the means are taken.
inline constexpr std::int64_t mean_span_bytes = 1 << 20;
/// About one long iteration. A rate over a shorter time would show only single reads.
inline constexpr duration sample_time_min = 250us;
/// Only the part of a round trip above this earns headroom; the credit covers the rest.
inline constexpr duration local_round_trip = 50us;
/// Headroom covers round trips of four times the shortest. Beside quiet clients, which may wait
/// behind it in a switch, it covers twice the shortest.
inline constexpr std::int64_t headroom_paths_max = 3;
/// Each round trip of growth would be felt from here on, so a window is as large as a new buffer.
inline constexpr duration distant_round_trip = 5ms;
inline constexpr std::uint32_t distant_window_min = 512 * 1024;
/// From here on only the buffer limits a window. The largest buffer carries 350 MB/s.
inline constexpr duration unlimited_round_trip = 12ms;

static_assert(software_peer_factor * credit_bytes_per_frame < usual_mss, "the ring has a reserve");
static_assert(receive_window_min >= 4 * usual_mss, "a loss causes three duplicate ACKs");
static_assert(local_round_trip < distant_round_trip && distant_round_trip < unlimited_round_trip);

// Paced windows (tcp/congestion/window_pacer.hh).
/// The time of a byte at 1 Mbit/s, plus 3 %, which empty the switch's queue.
inline constexpr std::uint64_t paced_byte_ns = 8240;
/// The headers of TCP with timestamps, IPv4 and Ethernet, and the gap between two frames.
inline constexpr std::uint32_t segment_overhead_bytes = 90;
/// A window opens this long before the link is free for it, which bridges a short iteration.
inline constexpr duration pacing_horizon = 40us;
/// So much of the link's unused time can still be reserved, because a busy worker comes late.
inline constexpr duration pacing_catch_up = 60us;
/// One turn admits what the link carries in this time, but at least two segments.
inline constexpr duration pacing_turn = 20us;
/// While the link has room, a worker reserves at least this much at once.
inline constexpr duration pacing_portion = 4us;
/// No window waits longer, so that no peer's timer expires.
inline constexpr duration pacing_wait_max = 20ms;

// Lanes (crossing/mesh.hh, broker/lanes/worker_links.hh).
/// The capacity of one lane, in its ring and outside: some thousand small messages.
inline constexpr std::size_t lane_capacity_bytes = std::size_t{256} * 1024;
/// The consumer delivers one full record while the producer writes the next ones.
inline constexpr std::size_t records_per_lane = 16;
/// A lane is also full when its records refer to so much payload outside the lane, because all of
/// that still reaches a subscriber after its publishers were asked to wait.
inline constexpr std::size_t referred_bytes_max = std::size_t{2} << 20U;
/// A lane is full for wide fan-outs when it holds so many deliveries: about 0.2 ms of work beside
/// quiet clients, and otherwise enough for long writes to subscribers.
inline constexpr std::size_t quiet_lane_deliveries_max = 4096;
inline constexpr std::size_t bulk_lane_deliveries_max = 65'536;
/// A consumer that is behind halves the part of the lane for busy publishers up to so many times.
inline constexpr unsigned lane_congestion_max = 3;
/// After this time a busy publisher may use a whole lane, so that quiet ones cannot starve it.
inline constexpr duration busy_lane_wait_max = 1ms;
/// A publisher of repeated messages waits at most so long for room on all its lanes at once.
inline constexpr duration lane_wait_max = 10ms;

static_assert((records_per_lane - 2) >> lane_congestion_max >= 1,
              "busy publishers leave two records free, and may always fill one");

// Route windows (broker/link_pacing/send_window.hh, outbound_pacing.hh).
/// The peer works on one read of a publisher while the next one is written.
inline constexpr std::uint64_t route_window_bytes_min = 2 * publisher_read_bytes;
/// The largest window carries 160 MB/s over a path of 100 ms.
inline constexpr std::uint64_t route_window_bytes_max = std::uint64_t{16} << 20U;
/// A window holds the traffic of two round trips and of this time, for the peer's iterations.
inline constexpr duration route_queue_time = 2ms;
/// One window is in flight when the peer writes a WAIT, and another may leave before that arrives.
/// The peer allows for both, so the buffer of a slow route may be as large.
inline constexpr std::uint64_t route_in_flight_bytes_max = 2 * route_window_bytes_max;
/// While requests cross a route, its buffer holds the traffic of this time. The rest of a second is
/// for messages that are in flight when the buffer is full, and for errors of the measured rate: on
/// a slow line, single requests take almost half as long again as that rate predicts.
inline constexpr duration buffer_time_beside_requests = 612'500us;
/// A SYNC follows each read at most. These cover twice the buffer, whose progress only ACKs show.
inline constexpr std::size_t open_syncs_max = 2 * route_in_flight_bytes_max / publisher_read_bytes;
/// The path may have become longer, so the shortest round trip is measured again after this time.
inline constexpr duration shortest_round_trip_age_max = 10s;
/// A SYNC is overdue after the first of these times plus four round trips, or after the second.
inline constexpr duration ack_timeout_min = 250ms;
inline constexpr duration ack_timeout_max = 4 * ack_timeout_min;
/// The burst of a light publisher at a full window: this, or this part of what is in flight.
inline constexpr std::uint64_t window_burst_bytes = 4096;
inline constexpr std::uint64_t window_burst_fraction =
    route_window_bytes_max / publisher_read_bytes;
/// On a leaf connection or gateway, the names of publishers may take this part of the output while
/// no client has to wait. Unused credit adds up to the second number.
inline constexpr std::int64_t names_fraction = 16;
inline constexpr std::int64_t names_credit_bytes_max = 16 * 1024;
/// A peer may have this part of the memory for output in flight on such a link.
inline constexpr std::uint64_t edge_allowance_fraction = 8;
/// A leaf node cannot stop a publisher that sends it fewer bytes in a millisecond.
inline constexpr std::uint64_t light_sender_bytes_per_ms = 16;

static_assert(2 * route_window_bytes_min <= route_window_bytes_max, "the first window fits");

// Backlogs (broker/connection/back_pressure/back_pressure.hh, wait_rule.hh, light_publishers.hh).
/// A client lags when its output takes this part of the memory that is free for output. With many
/// clients that lag each gets less, and 40 that begin at the same time still leave some.
inline constexpr std::size_t lag_fraction_of_free = 8;
/// With less output it does not lag, however little memory is free, unless max_pending is small.
inline constexpr std::size_t lag_bytes_min = 256 * 1024;
/// With less than this part of the lag mark, a subscriber has no backlog and keeps up.
inline constexpr std::size_t backlog_fraction_of_lag = 6;
/// The number of levels above the lag mark, and their largest distance.
inline constexpr unsigned backlog_levels = 4;
inline constexpr std::uint64_t level_bytes_max = std::uint64_t{4} << 20U;
/// Publishers get this part of a subscriber's rate while those of the next level keep it lagging.
inline constexpr std::uint64_t lower_level_fraction = 8;
/// Messages that still reach a subscriber while its publishers wait may take this part of the
/// memory for output, whatever max_pending says.
inline constexpr std::uint64_t under_way_fraction = 4;
/// Publishers that read again in one iteration when their subscriber has caught up: each may bring
/// it a message or a read before it lags again.
inline constexpr std::size_t resumed_per_turn = 16;
/// The same for the window of a route, which may have room for no more reads.
inline constexpr std::size_t resumed_per_window_turn =
    route_window_bytes_min / publisher_read_bytes;
/// A publisher may add this much to a backlog at once and still count as light.
inline constexpr std::uint64_t light_burst_bytes = publisher_read_bytes;
/// The parts of a queue's rate that one light publisher, and all of them together, may add.
inline constexpr std::uint64_t light_fraction_of_one = 20;
inline constexpr std::uint64_t light_fraction_of_all = 2;
/// One publisher or subject may use this part of a reserve, so that a flood leaves some for others.
inline constexpr std::uint64_t reserve_fraction = 16;
/// Subscribers that keep up may lose this part of their rate by a wait: 5 %.
inline constexpr std::uint64_t loss_fraction = 20;
/// A rate is an average over this time: tens of steps in which a slow reader's kernel takes more.
/// A publisher also forgets a subscriber that has got no message for so long.
inline constexpr duration pace_period = 1s;
/// A shorter measurement shows the buffers of kernels, not the reader.
inline constexpr duration pace_period_min = 100ms;
/// The first wait of a publisher: its next messages show which subscribers keep up.
inline constexpr duration first_wait_max = 1ms;
/// A wait that slows other subscribers is decided again after this time.
inline constexpr duration shared_wait_max = 1s;
/// A publisher on another worker or server hears again after this time that a subscriber keeps up.
/// After it has refused to wait, it is not asked again for as long.
inline constexpr duration pace_report_interval = 10ms;
/// A subscriber that has taken nothing for this part of the write deadline counts as stopped.
inline constexpr int stopped_fraction_of_deadline = 2;
/// A client's silence may instead last so many times as long as the longest one that it has ended
/// since it last caught up, up to a limit. That covers steps of 2 MB at 70 kB/s.
inline constexpr int patience_factor = 4;
inline constexpr duration patience_max = 30s;
/// A shorter silence cannot raise the patience above half of the default write deadline.
inline constexpr duration noted_silence_min = 1250ms;
/// Unsent output beyond which a slow-consumer policy holds further messages, where it can still
/// drop them. Two writes of a transport, so that the transport never runs dry.
inline constexpr std::uint64_t policy_window_bytes = 256 * 1024;

static_assert(backlog_levels >= 2, "a service with a backlog ranks above the source of a burst");
static_assert(level_bytes_max > lane_capacity_bytes + referred_bytes_max +
                                    resumed_per_turn * publisher_read_bytes,
              "what arrives after a request to wait does not raise a backlog by a whole level");
static_assert(resumed_per_turn % resumed_per_window_turn == 0, "both kinds share one turn");
static_assert(light_fraction_of_all > 1, "a backlog shrinks while only light publishers send");
static_assert(pace_report_interval < pace_period, "a report is renewed before it expires");
static_assert(stopped_fraction_of_deadline > 1, "publishers continue before a subscriber closes");

// Admission gates (broker/connection/back_pressure/admission_gate.hh).
/// The gates of all workers admit one level of a backlog, or this part of the memory for output.
inline constexpr std::uint64_t gate_fraction = 32;
/// With many workers, each gate still admits the reads of one turn of resumed publishers.
inline constexpr std::uint64_t gate_bytes_min = resumed_per_turn * publisher_read_bytes;
/// A probe that has brought no request to wait after this time shows that no wait is needed.
inline constexpr duration probe_time = ack_timeout_min;

// Subscribers that stall their publishers
// (broker/connection/back_pressure/publisher_wait_meter.hh, open_requests.hh).
/// A stall consists of many short waits, which a timer samples at least this often.
inline constexpr duration stall_sample_interval = 100ms;
/// A stall has ended when no publisher has had to wait for this long.
inline constexpr duration stall_gap_max = 2s;
/// A stall of this length is reported, and then again at this interval.
inline constexpr duration reported_stall_min = 2s;
inline constexpr duration stall_report_interval = 10s;
/// A service stops waiting for a caller when another caller's request has waited so long for that.
inline constexpr duration request_wait_max = 5s;

static_assert(stall_sample_interval < stall_gap_max, "no stall ends between two samples");

// The send limit (net/send_limit.hh), and wide fan-outs that outrun it (broker/fanout).
/// The ring holds this much of the link's time: a short slice of the scheduler, or two long ones.
inline constexpr duration quiet_horizon = 40us;
inline constexpr duration bulk_horizon = 600us;
/// All workers of a NIC use the quiet horizon for this long after one of them had quiet clients.
/// Their segments stay short for half as long after the link was full.
inline constexpr duration quiet_memory = 20ms;
/// A late visit lengthens the horizon, and the effect fades within this time.
inline constexpr duration gap_memory = 1ms;
/// Shorter segments would cost the worker more than they save a quiet client.
inline constexpr std::size_t short_segment_bytes_min = 8 * 1024;
/// TCP does not refill the queue at every visit, because other classes of work have their turns.
inline constexpr std::size_t horizons_in_queue = 6;
/// The time of a byte at 1 Mbit/s, plus 0.5 %: any excess over the link's rate would accumulate.
inline constexpr std::uint64_t wire_byte_ns = 8040;
/// For a device that reports its backlog but no speed.
inline constexpr std::uint32_t assumed_mbps = 40'000;
/// A device that completes nothing for so long is not waited for. It may report late, or it has
/// stopped, which the watchdog notices only when the ring is full.
inline constexpr duration completion_timeout = 5ms;
inline constexpr duration distrust_time = 250ms;
/// The publisher of a wide fan-out waits while this part of the output's memory waits for the NIC.
inline constexpr std::size_t nic_backlog_fraction = 8;
/// Limits that wait by the output that the publisher has added, to 16 MB/s at least.
inline constexpr duration nic_pause_per_byte = 64ns;

static_assert(quiet_horizon <= bulk_horizon && bulk_horizon <= gap_memory,
              "a late visit can lengthen the quiet horizon up to the bulk horizon");
static_assert(bulk_horizon < completion_timeout, "a device has time to send what its ring holds");

}  // namespace wirebird
