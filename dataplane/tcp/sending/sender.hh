#pragma once

#include "dataplane/stream/connection.hh"
#include "dataplane/tcp/congestion/rtt.hh"
#include "dataplane/tcp/environment.hh"
#include "dataplane/tcp/handshake/handshake.hh"
#include "dataplane/tcp/sending/black_hole.hh"
#include "dataplane/tcp/sending/loss_recovery.hh"
#include "dataplane/tcp/sending/pacer.hh"
#include "dataplane/tcp/sending/send_variables.hh"
#include "dataplane/tcp/sending/short_flight.hh"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace wirebird::tcp {

/// The sending half of a connection: decides which text goes out next, and learns from ACKs what
/// has arrived. It builds no segment, arms no timer and calls no handler: the connection does.
/// sender.cc has acknowledgements and text, path_mtu.cc the size of segments, and short_path.cc
/// the short path.
class sender {
 public:
  /// A segment with text, or the FIN, to be sent now.
  struct piece {
    enum class kind : std::uint8_t { repair, probe, text };
    kind what = kind::text;
    bool fin = false;
    bool is_last = false;    ///< nothing more is written yet
    std::uint32_t size = 0;  ///< of new text, several segments where the port cuts them
    sequence at;
    std::uint64_t position = 0;  ///< in the send queue
  };
  /// How far a series of calls of next() has come.
  using stage = piece::kind;

  /// All outlive it. `output`: its front is the first unacknowledged byte.
  sender(environment&, stream::send_queue& output, const four_tuple&, const handshake&) noexcept;

  // The handshake.

  /// Both SYNs are known; the peer's was acknowledged. `syn_sent_at`: when ours was, if once.
  void start(std::optional<instant> syn_sent_at) noexcept;
  /// The peer's SYN, in answer to ours.
  void on_peer_syn(const segment&) noexcept;
  void on_syn_sent(instant now) noexcept;
  /// Text can go out from now on.
  void on_syn_acknowledged(const segment&, instant now);
  [[nodiscard]] bool owes_syn() const noexcept { return owes_syn_; }
  /// Whether the connection was ESTABLISHED at some time.
  [[nodiscard]] bool is_open() const noexcept { return is_open_; }

  // What to send.

  /// The FIN follows the last byte of the output.
  void close() noexcept {
    leave_short_path();
    is_closing_ = true;
  }
  /// What may go out now. To be called with `from` at its first value, and again after each
  /// on_sent() until it returns nothing.
  [[nodiscard]] std::optional<piece> next(stage& from, instant now) noexcept;
  /// returns: whether the retransmission timer starts anew.
  bool on_sent(const piece&, instant now) noexcept;
  /// Takes the place of the last call of next() after new text that ends the output.
  void on_all_sent() noexcept { losses_.on_stopped(); }
  /// Whether next() has something although nothing was written.
  [[nodiscard]] bool has_work() const noexcept {
    return sendable() > 0 || owes_fin() || losses_.owes_tail_probe() ||
           (losses_.has_lost() && next_repair());
  }
  [[nodiscard]] bool has_lost() const noexcept { return losses_.has_lost(); }
  /// Whether an ACK is to come for something in flight.
  [[nodiscard]] bool awaits_ack() const noexcept {
    return is_open_ ? losses_.has_in_flight() : !owes_syn_;
  }
  /// Whether text waits for the peer's window, and nothing is in flight that will open it.
  [[nodiscard]] bool needs_probes() const noexcept {
    return is_open_ && !losses_.has_in_flight() && (losses_.has_lost() || snd_.nxt < data_end()) &&
           !has_work();
  }

  // What the peer says.

  [[nodiscard]] bool is_acceptable(sequence ack) const noexcept {
    return ack >= snd_.una - snd_.wnd_max && ack <= snd_.nxt;
  }
  struct ack_effect {
    bool is_new = false;        ///< SND.UNA has moved: the retransmission timer starts anew
    bool has_progress = false;  ///< the output has shrunk
  };
  /// requires: is_acceptable().
  [[nodiscard]] ack_effect on_ack(const segment&, instant now);
  [[nodiscard]] bool is_fin_acknowledged() const noexcept { return fin_ && snd_.una > *fin_; }
  /// An ICMP error says that a packet was too big; `mtu`: what would fit, 0: unknown. returns:
  /// whether what is in flight goes again.
  [[nodiscard]] bool on_too_big(std::uint32_t mtu, instant now) noexcept;

  // The short path, for a connection that exchanges small segments without loss. It has at most
  // one MSS in flight, so the congestion window never limits it. `short_flight_` is empty on the
  // general path, and loss recovery is at rest on the short one. Both paths send the same segments
  // at the same times, which tests/tcp/short_path_test.cc checks.

  [[nodiscard]] bool is_on_short_path() const noexcept { return is_on_short_path_; }
  /// Enters it if nothing is in flight, and loss recovery, pacing and path MTU discovery are at
  /// rest. requires: is_open().
  void try_short_path() noexcept;
  /// Has to precede every call above that concerns segments, on_timeout() and on_check_due().
  void leave_short_path() noexcept {
    if (is_on_short_path_) catch_up();
  }
  [[nodiscard]] bool has_sent_all() const noexcept {
    return output_.size() == static_cast<std::uint32_t>(snd_.nxt - snd_.una);
  }
  /// Whether all unsent output can leave now as one more segment.
  [[nodiscard]] bool may_send_single() const noexcept {
    return !short_flight_.is_full() && output_.size() <= std::min(snd_.mss, snd_.wnd);
  }
  void on_single_sent(instant now) noexcept;
  /// What check_at() would be on the general path.
  [[nodiscard]] instant tail_probe_at() const noexcept;
  /// Whether an expected segment is no sign of a loss or a stall.
  [[nodiscard]] bool is_plain_ack(const segment&) const noexcept;
  /// returns: whether it has acknowledged some output. requires: is_plain_ack().
  [[nodiscard]] bool on_plain_ack(const segment&, instant now) noexcept;
  /// The bytes at the front of this object to which the short path is confined.
  [[nodiscard]] static constexpr std::size_t hot_bytes() noexcept;

  // ECN, if the handshake has agreed on it.

  /// Only new data can be marked or carry CWR (RFC 3168 6.1.2 to 6.1.6).
  void mark_for_ecn(const piece& next, segment& out) const noexcept {
    if (next.at != snd_.nxt || next.size == 0 || probe_owed_) return;
    if (!agreed_.ecn_withdrawn) out.ecn = ecn_field::ect0;
    if (losses_.owes_cwr()) out.flags |= flag::cwr;
  }
  void on_cwr_sent() noexcept { losses_.on_cwr_sent(); }
  /// To be called before on_ack().
  void on_ecn_feedback(const segment& arrived) noexcept { losses_.on_ecn_feedback(arrived); }

  // Timers of the connection.

  /// RFC 6298 5.4 to 5.7: everything in flight counts as lost and is sent again. A tail loss probe
  /// that has not left yet takes the place of the first timeout (RFC 8985 7.2).
  void on_timeout(instant now) noexcept;
  /// When on_check_due() is to be called, unless the retransmission timer expires before: something
  /// may have been overtaken for long enough, a tail loss probe is due (RFC 8985), or more of a
  /// large flush may go.
  [[nodiscard]] instant check_at() const noexcept {
    return std::min(losses_.check_at(), pacer_.next_at());
  }
  void on_check_due(instant now) noexcept {
    pacer_.go_on();
    if (losses_.check_at() <= now) losses_.on_check_due(now);
  }
  /// The persist timer expired: one more probe of the peer's window.
  void on_probe_due() noexcept;
  void restart_probes() noexcept { probes_ = 0; }
  [[nodiscard]] duration timeout() const noexcept;
  /// Until the next probe of the peer's window.
  [[nodiscard]] duration probe_pause() const noexcept;

  [[nodiscard]] const send_variables& numbers() const noexcept { return snd_; }
  [[nodiscard]] duration shortest_round_trip() const noexcept { return rtt_.shortest(); }
  void bound_round_trip(duration most) noexcept { rtt_.bound(most); }
  [[nodiscard]] stream::path_facts facts() const noexcept;

 private:
  struct timed_segment {
    [[nodiscard]] explicit operator bool() const noexcept { return sent_at != never; }
    void reset() noexcept { sent_at = never; }

    sequence at;
    instant sent_at = never;
  };

  [[nodiscard]] std::optional<piece> next_repair() const noexcept;
  [[nodiscard]] std::optional<piece> next_window_probe() noexcept;
  [[nodiscard]] std::optional<piece> next_tail_probe() noexcept;
  [[nodiscard]] std::optional<piece> next_text(instant now) noexcept;
  [[nodiscard]] piece piece_at(stage what, sequence at, std::uint32_t most) const noexcept;
  [[nodiscard]] std::uint32_t sendable() const noexcept;
  [[nodiscard]] std::uint32_t sendable_at_once(instant now) const noexcept;
  [[nodiscard]] sequence data_end() const noexcept;
  [[nodiscard]] bool owes_fin() const noexcept;
  void catch_up() noexcept;
  void pace_single(std::uint32_t size, instant now) noexcept;
  void note_sent(sequence at, sequence end, instant now) noexcept;
  /// returns: bytes that have left the output.
  std::uint32_t acknowledge(const segment&, instant now);
  void measure(const segment&, instant now);
  void measure_by_echo(std::uint32_t echo, instant now);
  void take_window(const segment&, instant now) noexcept;

  // path_mtu.cc
  /// IP packet of a full segment.
  [[nodiscard]] std::uint32_t packet_bytes() const noexcept;
  void set_packet_bytes(std::uint32_t size) noexcept;
  [[nodiscard]] bool shrink_to(std::uint32_t mtu, counter& reason, instant now) noexcept;
  /// The retransmission timer expired: perhaps the segment was too large, and no router tells.
  void suspect_black_hole(instant now) noexcept;
  void recall_path_mtu(instant now) noexcept;
  void forget_path_mtu() noexcept;

  environment& env_;
  stream::send_queue& output_;
  const four_tuple& tuple_;
  const handshake& agreed_;
  send_variables snd_;
  rtt_estimator rtt_;
  instant last_sent_at_{};  ///< for the restart after idleness
  timed_segment timed_;     ///< whose ACK is a round-trip sample
  unsigned timeouts_ = 0;   ///< of retransmission since the last new ACK
  bool is_open_ = false;
  bool is_on_short_path_ = false;
  bool has_grown_window_ = false;  ///< on the short path: idleness would reduce it
  short_flight short_flight_;
  // On a LAN, the short path touches none of the following members.
  loss_recovery losses_;
  pacer pacer_;
  black_hole_detection black_hole_;
  std::optional<sequence> fin_;       ///< our FIN, once sent: the output ends there
  instant path_mtu_until_ = never;    ///< when a lowered mss is no longer believed
  std::uint32_t retransmitted_ = 0;   ///< segments
  std::uint32_t repaired_bytes_ = 0;  ///< retransmitted because they seemed to be lost
  unsigned probes_ = 0;               ///< into a window that is still closed
  bool probe_owed_ = false;           ///< into a closed window
  bool owes_syn_ = true;
  bool is_closing_ = false;
};

}  // namespace wirebird::tcp
