#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::tcp {

/// What one stack did and dropped. Written by its worker, read by any thread.
struct counters {
  counter segments_in;           ///< segments received; a large one counts once
  counter segments_out;          ///< segments sent; a large one counts as those it is cut into
  counter received_bytes;        ///< payload bytes received in order
  counter sent_bytes;            ///< payload bytes sent, retransmissions included
  counter checksum_wrong;        ///< segments dropped: wrong checksum
  counter checksum_partial;      ///< segments dropped: unfinished checksum
  counter malformed;             ///< segments dropped: malformed header, or equal endpoints
  counter options_cut;           ///< segments with an option that does not fit the header
  counter no_connection;         ///< segments for no connection and no listener
  counter resets_in;             ///< connections ended by a received RST
  counter resets_out;            ///< RSTs sent
  counter resets_rate_limited;   ///< RSTs not sent: other packets needed the link or the worker
  counter syns_in;               ///< SYNs received for a listener
  counter syns_refused;          ///< SYNs dropped: too many connections
  counter syn_cookies_sent;      ///< SYN cookies sent: too many half-open connections
  counter syn_cookies_accepted;  ///< connections opened with a SYN cookie
  counter syn_cookies_reused;    ///< ACKs dropped: their SYN cookie had opened a connection before
  counter syn_cookies_invalid;   ///< ACKs dropped: invalid SYN cookie
  counter half_open_expired;     ///< handshakes that the peer did not finish
  counter syn_acks_retransmitted;       ///< SYN-ACKs retransmitted
  counter accepted;                     ///< connections accepted
  counter refused_by_acceptor;          ///< accepted connections that were not wanted
  counter connected;                    ///< outgoing connections established
  counter connects_refused;             ///< outgoing connections not opened: too many connections
  counter ended_server_closed;          ///< connections that we closed
  counter ended_server_reset;           ///< connections that we reset
  counter ended_peer_closed;            ///< connections that the peer closed
  counter ended_peer_reset;             ///< connections that the peer reset
  counter ended_timed_out;              ///< connections that timed out
  counter ended_peer_dead;              ///< connections whose peer did not answer keepalive probes
  counter ended_unreachable;            ///< connections whose peer became unreachable
  counter challenge_acks;               ///< challenge ACKs sent (RFC 5961)
  counter challenge_acks_rate_limited;  ///< challenge ACKs not sent: too many
  counter out_of_window;                ///< segments dropped: outside the receive window
  counter paws_dropped;                 ///< segments dropped: old timestamp (RFC 7323, PAWS)
  counter timestamps_missing;           ///< segments without the timestamp that was agreed on
  counter bad_ack;                      ///< segments dropped: unacceptable ACK number
  counter out_of_order;                 ///< segments received out of order
  counter reassembly_dropped;           ///< out-of-order segments dropped: reassembly limit
  counter reassembly_timeouts;          ///< times that data behind a gap was dropped after 30 s
  counter receive_dropped;              ///< segments dropped: no memory
  counter copied_bytes;                 ///< payload bytes copied to free their frames
  counter data_after_close;      ///< segments with data for a closed connection, answered with RST
  counter timeouts;              ///< retransmission timeouts
  counter retransmitted;         ///< data segments retransmitted
  counter fast_retransmits;      ///< losses repaired without a timeout
  counter spurious_retransmits;  ///< spurious retransmissions; the window was restored
  counter reorderings;           ///< ACKs that told of a segment that others had overtaken
  counter ecn_marks;             ///< received packets with the congestion mark of ECN
  counter ecn_reductions;  ///< reductions of a congestion window because the peer saw an ECN mark
  counter tail_probes;     ///< tail loss probes sent (RFC 8985)
  counter duplicate_acks;  ///< duplicate ACKs received
  counter zero_windows;    ///< times that a peer closed its window
  counter window_probes;   ///< probes of a closed window
  counter window_updates;  ///< ACKs sent only to open the peer's window
  counter delayed_acks;    ///< ACKs sent by the delayed-ACK timer
  counter keepalives;      ///< keepalive probes sent
  counter round_trip_probes;     ///< probes that measure the path to a publisher without timestamps
  counter path_errors_ignored;   ///< ICMP errors ignored: implausible (RFC 5927)
  counter path_errors_soft;      ///< ICMP errors without effect
  counter path_mtu_lowered;      ///< times that an ICMP error lowered the segment size
  counter path_mtu_black_holes;  ///< times that timeouts of full segments lowered the segment size
  counter closing_connections_dropped;  ///< closing connections reset to make room for new ones
  counter output_lost;             ///< closing connections reset: the peer did not take all output
  counter input_lost;              ///< connections closed with unread input, and reset
  counter sends_delayed_no_frame;  ///< sends delayed: no free frame
  counter sends_delayed_queue_full;  ///< sends delayed: transmit queue full
  counter replies_not_sent;   ///< RSTs and SYN-ACKs not sent: no free frame, or transmit queue full
  counter time_wait_evicted;  ///< TIME_WAIT entries dropped to make room for new ones
  counter time_wait_reset;    ///< TIME_WAIT entries ended by a RST
  counter time_wait_reused;   ///< connections opened from TIME_WAIT (RFC 6191)

  /// Calls `visit(name, value)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    for_each_of_arrivals(visit);
    for_each_of_sending_and_closing(visit);
  }

 private:
  template <typename Visitor>
  void for_each_of_arrivals(Visitor& visit) const {
    visit("segments_in", segments_in.value());
    visit("segments_out", segments_out.value());
    visit("received_bytes", received_bytes.value());
    visit("sent_bytes", sent_bytes.value());
    visit("checksum_wrong", checksum_wrong.value());
    visit("checksum_partial", checksum_partial.value());
    visit("malformed", malformed.value());
    visit("options_cut", options_cut.value());
    visit("no_connection", no_connection.value());
    visit("resets_in", resets_in.value());
    visit("resets_out", resets_out.value());
    visit("resets_rate_limited", resets_rate_limited.value());
    visit("syns_in", syns_in.value());
    visit("syns_refused", syns_refused.value());
    visit("syn_cookies_sent", syn_cookies_sent.value());
    visit("syn_cookies_accepted", syn_cookies_accepted.value());
    visit("syn_cookies_reused", syn_cookies_reused.value());
    visit("syn_cookies_invalid", syn_cookies_invalid.value());
    visit("half_open_expired", half_open_expired.value());
    visit("syn_acks_retransmitted", syn_acks_retransmitted.value());
    visit("accepted", accepted.value());
    visit("refused_by_acceptor", refused_by_acceptor.value());
    visit("connected", connected.value());
    visit("connects_refused", connects_refused.value());
    visit("ended_server_closed", ended_server_closed.value());
    visit("ended_server_reset", ended_server_reset.value());
    visit("ended_peer_closed", ended_peer_closed.value());
    visit("ended_peer_reset", ended_peer_reset.value());
    visit("ended_timed_out", ended_timed_out.value());
    visit("ended_peer_dead", ended_peer_dead.value());
    visit("ended_unreachable", ended_unreachable.value());
    visit("challenge_acks", challenge_acks.value());
    visit("challenge_acks_rate_limited", challenge_acks_rate_limited.value());
    visit("out_of_window", out_of_window.value());
    visit("paws_dropped", paws_dropped.value());
    visit("timestamps_missing", timestamps_missing.value());
    visit("bad_ack", bad_ack.value());
    visit("out_of_order", out_of_order.value());
    visit("reassembly_dropped", reassembly_dropped.value());
    visit("reassembly_timeouts", reassembly_timeouts.value());
    visit("receive_dropped", receive_dropped.value());
    visit("copied_bytes", copied_bytes.value());
    visit("data_after_close", data_after_close.value());
  }
  template <typename Visitor>
  void for_each_of_sending_and_closing(Visitor& visit) const {
    visit("timeouts", timeouts.value());
    visit("retransmitted", retransmitted.value());
    visit("fast_retransmits", fast_retransmits.value());
    visit("spurious_retransmits", spurious_retransmits.value());
    visit("reorderings", reorderings.value());
    visit("ecn_marks", ecn_marks.value());
    visit("ecn_reductions", ecn_reductions.value());
    visit("tail_probes", tail_probes.value());
    visit("duplicate_acks", duplicate_acks.value());
    visit("zero_windows", zero_windows.value());
    visit("window_probes", window_probes.value());
    visit("window_updates", window_updates.value());
    visit("delayed_acks", delayed_acks.value());
    visit("keepalives", keepalives.value());
    visit("round_trip_probes", round_trip_probes.value());
    visit("path_errors_ignored", path_errors_ignored.value());
    visit("path_errors_soft", path_errors_soft.value());
    visit("path_mtu_lowered", path_mtu_lowered.value());
    visit("path_mtu_black_holes", path_mtu_black_holes.value());
    visit("closing_connections_dropped", closing_connections_dropped.value());
    visit("output_lost", output_lost.value());
    visit("input_lost", input_lost.value());
    visit("sends_delayed_no_frame", sends_delayed_no_frame.value());
    visit("sends_delayed_queue_full", sends_delayed_queue_full.value());
    visit("replies_not_sent", replies_not_sent.value());
    visit("time_wait_evicted", time_wait_evicted.value());
    visit("time_wait_reset", time_wait_reset.value());
    visit("time_wait_reused", time_wait_reused.value());
  }
};

}  // namespace wirebird::tcp
