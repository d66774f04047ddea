#pragma once

#include "dataplane/tcp/congestion/cubic.hh"
#include "dataplane/tcp/congestion/prr.hh"
#include "dataplane/tcp/congestion/rack.hh"
#include "dataplane/tcp/congestion/rtt.hh"
#include "dataplane/tcp/counters.hh"
#include "dataplane/tcp/handshake/handshake.hh"
#include "dataplane/tcp/sending/false_alarm.hh"
#include "dataplane/tcp/sending/flight.hh"
#include "dataplane/tcp/sending/pacer.hh"
#include "dataplane/tcp/sending/send_variables.hh"
#include "dataplane/tcp/sending/short_flight.hh"
#include "dataplane/tcp/sending/tail_probe.hh"

#include <cstdint>
#include <optional>

namespace wirebird::tcp {

/// Which bytes in flight are lost, what is repeated, and how much may be in flight: joins what one
/// connection has in flight, RACK-TLP (RFC 8985), fast recovery with PRR (RFC 6937), the detection
/// of false alarms, and the congestion window. With a peer that sends no SACK blocks three
/// duplicate ACKs show a loss, and each partial ACK the next (RFC 6582).
class loss_recovery {
 public:
  /// All outlive it.
  loss_recovery(const send_variables& numbers, const handshake& agreed, const rtt_estimator& rtt,
                counters& counts) noexcept
      : snd_(numbers), agreed_(agreed), rtt_(rtt), counts_(counts), congestion_(numbers.mss) {}

  /// Both SYNs are known, and text follows ours.
  void start() noexcept;
  void set_mss(std::uint32_t mss) noexcept { congestion_.set_mss(mss); }

  // What happens.

  /// An acceptable ACK; SND.UNA has moved by `count`. `is_duplicate`: RFC 5681 2.
  void on_ack(const segment&, std::uint32_t count, bool is_duplicate, instant now);
  /// The same ACK on a connection with ECN, before SND.UNA moves.
  void on_ecn_feedback(const segment&) noexcept;
  [[nodiscard]] bool owes_cwr() const noexcept { return owes_cwr_; }
  void on_cwr_sent() noexcept { owes_cwr_ = false; }
  /// [begin, end) leaves; SND.NXT has not moved yet.
  void on_sent(sequence begin, sequence end, instant now);
  void on_tail_probe_sent(sequence begin, sequence end) noexcept {
    probe_.on_sent(end, begin < snd_.nxt);
  }
  /// The same, as a probe of a closed window: the peer does not take it.
  void on_refused(sequence begin, sequence end, instant now);
  /// The retransmission timer expired (RFC 6298 5.4); `again`: not for the first time since an ACK.
  void on_timeout(bool again) noexcept;
  /// Owes a tail loss probe if one is allowed. returns: whether it is.
  bool probe_tail() noexcept;
  /// check_at() has passed.
  void on_check_due(instant now);
  /// When a segment that was overtaken counts as lost, or when a tail loss probe is due; `never`:
  /// there is nothing to check.
  [[nodiscard]] instant check_at() const noexcept;
  /// Nothing was sent for longer than the timeout.
  void on_idle() noexcept { congestion_.on_idle(); }
  /// What is in flight was too big: it goes again, which is no sign of congestion (RFC 1191 6.4).
  void send_again() noexcept { flight_.lose_all(false); }
  /// Nothing more can be sent: notes whether the congestion window is what stops it.
  void on_stopped() noexcept { limited_ = pipe() + snd_.mss > window(); }

  /// Whether nothing is in flight, and neither would up to one MSS with its ACKs change anything.
  [[nodiscard]] bool is_at_rest() const noexcept;
  /// Only such segments were sent since is_at_rest(), and these are still in flight.
  void take_over(const short_flight&);
  [[nodiscard]] bool has_grown_window() const noexcept { return congestion_.has_grown(); }

  // What may be sent.

  /// The first lost bytes, if the congestion window has room for a segment of them; an empty block:
  /// nothing. `has_new_text`: the sender could send some instead.
  [[nodiscard]] sack_block next_repair(bool has_new_text) const noexcept;
  [[nodiscard]] bool has_lost() const noexcept { return flight_.lost() > 0; }
  [[nodiscard]] sequence first_lost() const noexcept { return flight_.first_lost().begin; }
  [[nodiscard]] bool owes_tail_probe() const noexcept { return probe_.is_owed(); }
  void cancel_tail_probe() noexcept { probe_.cancel(); }
  /// What the congestion window leaves for new text.
  [[nodiscard]] std::uint32_t window_left() const noexcept {
    const std::uint32_t in_flight = pipe();
    const std::uint32_t most = window();
    return most > in_flight ? most - in_flight : 0;
  }
  [[nodiscard]] pacer::path pace() const noexcept {
    // Not the window of fast recovery, which is as small as what happens to be in flight.
    return {congestion_.window(), snd_.mss, rtt_.recent(), congestion_.is_in_slow_start()};
  }
  /// Something is in the network whose ACK will tell more.
  [[nodiscard]] bool has_in_flight() const noexcept { return flight_.in_network() > 0; }

  // For monitoring; bytes.
  [[nodiscard]] std::uint32_t window() const noexcept {
    return phase_ == phase::recovering ? recovery_window_ : congestion_.window();
  }
  [[nodiscard]] std::uint32_t threshold() const noexcept { return congestion_.threshold(); }
  /// Needless retransmissions that were found out.
  [[nodiscard]] unsigned false_alarms() const noexcept { return false_alarms_; }
  [[nodiscard]] unsigned reordered() const noexcept { return rack_.reordered(); }

 private:
  enum class phase : std::uint8_t {
    open,
    recovering,  ///< fast recovery
    restarting,  ///< after a timeout: slow start through what was in flight
  };
  /// F-RTO (RFC 5682 3.1): whether a timeout was needless, where no timestamps tell.
  enum class doubt : std::uint8_t { none, first_ack, second_ack };

  [[nodiscard]] std::uint32_t pipe() const noexcept;
  [[nodiscard]] bool may_probe_tail() const noexcept;
  void examine(const segment&, std::uint32_t count, bool is_duplicate, arrivals&, instant now);
  void read_blocks(const segment&, arrivals&, instant now);
  void count_duplicate() noexcept;
  void measure(const segment&, const arrivals&, instant now) noexcept;
  void consider_false_alarm(const segment&, std::uint32_t count, const arrivals&, instant now);
  void on_false_alarm(instant now) noexcept;
  /// Begins fast recovery when more than `known` bytes are lost.
  void find_losses(std::uint32_t known, instant now);
  void begin_recovery() noexcept;
  void reduce_for_loss_at(sequence) noexcept;
  void end_phase() noexcept;

  const send_variables& snd_;
  const handshake& agreed_;
  const rtt_estimator& rtt_;
  counters& counts_;
  flight flight_;
  cubic congestion_;
  rack rack_;
  prr reduction_;
  false_alarm_detection alarm_;
  tail_probe probe_;
  /// One past what was sent when the last loss was found; nothing once more than that is
  /// acknowledged, or it would lie ahead again 2^31 bytes later.
  std::optional<sequence> recover_;
  /// SND.NXT when the peer last reported an ECN mark; nothing once more is acknowledged. Until then
  /// the window does not grow, and neither marks nor losses of that data reduce it again.
  std::optional<sequence> marked_until_;
  instant active_at_{};           ///< when text was sent or acknowledged last
  instant overtaken_at_ = never;  ///< when what is late counts as lost
  std::uint32_t recovery_window_ = 0;
  unsigned duplicates_ = 0;  ///< ACKs without SACK blocks: as many segments have left the network
  unsigned false_alarms_ = 0;
  phase phase_ = phase::open;
  doubt doubt_ = doubt::none;
  bool by_duplicates_ = false;  ///< the peer's ACKs had no SACK blocks when fast recovery began
  bool owes_cwr_ = false;
  bool limited_ = false;  ///< cwnd was what stopped the sender last
};

}  // namespace wirebird::tcp
