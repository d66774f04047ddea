#pragma once

#include "dataplane/stream/connection.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/tcp/congestion/window_growth.hh"
#include "dataplane/tcp/environment.hh"
#include "dataplane/tcp/handshake/handshake.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/receive_buffer.hh"
#include "dataplane/tcp/segments/segment.hh"

#include <cstdint>
#include <optional>
#include <span>

namespace wirebird::tcp {

/// The receiving half of a connection (RFC 9293 3.3.1, RCV.*): puts text in order, offers it to the
/// handler, opens the window behind what was read, and knows which ACKs are owed. It sends nothing:
/// the connection does.
class receiver {
 public:
  receiver(environment&, const handshake&) noexcept;
  /// Gives a grown window back.
  ~receiver();
  /// Both SYNs are known.
  void start() noexcept;

  // What the peer sends.

  /// RCV.NXT.
  [[nodiscard]] sequence next() const noexcept { return next_; }
  /// The last ACK number sent (RFC 7323 Last.ACK.sent).
  [[nodiscard]] sequence acked() const noexcept { return acked_; }
  /// Whether the segment touches the window. Its edges count as inside, so a bare ACK that follows
  /// a full window, and a probe of a closed one, have their acknowledgement processed.
  [[nodiscard]] bool is_in_window(const segment& arrived) const noexcept {
    return arrived.seq <= edge_ && arrived.seq + arrived.length() >= next_;
  }
  enum class taken : std::uint8_t {
    nothing,    ///< no new text for the handler
    text,       ///< there is, and an ACK is owed now
    lone_text,  ///< there is, and its ACK may wait for the next segment
    refused,    ///< the handler reads no more, and the peer is to be told
  };
  /// `swallows`: text after close() is acknowledged and thrown away; else it is refused.
  [[nodiscard]] taken take(const segment&, frame&& packet, bool swallows);
  /// Whether the next bytes of the stream can simply stay in their frame, as the only unread input.
  [[nodiscard]] bool is_ready_for(std::uint32_t bytes) const noexcept;
  /// A shortcut for take(). requires: is_ready_for().
  [[nodiscard]] taken take_next(slice bytes);
  /// returns: true once, when everything in front of the peer's FIN is here.
  [[nodiscard]] bool reaches_fin() noexcept;
  /// Whether text waits behind a gap.
  [[nodiscard]] bool has_gap() const noexcept { return buffer_.has_gap(); }
  /// Drops that text. The peer still has it, whatever our SACK blocks said (RFC 2018 8).
  void give_up_gap() noexcept;

  // What the handler does.

  void pause() noexcept { paused_ = true; }
  /// returns: whether there is something to offer.
  [[nodiscard]] bool resume() noexcept;
  struct offered {
    std::uint32_t seen_bytes =
        0;  ///< new ones, which the handler has read or left until more arrive
    std::uint32_t read_bytes = 0;
  };
  /// Offers unread text: one quantum of new bytes.
  [[nodiscard]] offered offer(stream::handler&, instant now);
  [[nodiscard]] stream::pending_input pending() const noexcept;
  /// Copies input that has to wait out of its frames and large segments, if those are scarce.
  void settle();
  [[nodiscard]] std::uint32_t unread_bytes() const noexcept { return buffer_.unread_bytes(); }
  [[nodiscard]] const slice_queue& queued() const noexcept { return buffer_.queued(); }
  /// Whether the handler is ready for bytes that it has not been offered yet.
  [[nodiscard]] bool has_backlog() const noexcept { return fresh_ && !paused_ && !closed_; }
  /// returns: true once, when the handler is to hear of the end of the stream.
  [[nodiscard]] bool tells_end_of_stream() noexcept;
  /// The handler reads no more.
  void close() noexcept;
  [[nodiscard]] bool is_closed() const noexcept { return closed_; }
  /// Input was thrown away unread.
  [[nodiscard]] bool has_lost_input() const noexcept { return input_lost_; }
  /// The connection is over: drops the text that no handler will read.
  void end() noexcept;

  // Window.

  /// The window field, after moving the right edge as far as unread bytes allow and silly window
  /// avoidance asks (RFC 9293 3.8.6.2.2). The edge itself never moves back. `mss`: our own.
  [[nodiscard]] std::uint16_t advertise(std::uint32_t mss) noexcept;
  /// The session has read: the peer hears of it at once when its window was nearly used up, else
  /// with the next ACK. returns: whether an ACK is owed for that.
  bool opens_window(std::uint32_t mss) noexcept;
  /// The handler has read so much. All windows share one budget: a session that stops reading finds
  /// its window filled.
  void grow_window(std::uint32_t read_bytes, duration round_trip, instant now) noexcept;
  /// returns: whether renew_credit() is due.
  [[nodiscard]] bool uses_credit(std::uint32_t seen_bytes) noexcept {
    return credit_.on_read(seen_bytes);
  }
  void renew_credit(const receive_credit::path&, instant now) noexcept;
  [[nodiscard]] bool has_extended_window() const noexcept { return credit_.is_extended(); }
  /// returns: how far the edge could move beyond what is reserved on the link.
  [[nodiscard]] std::uint32_t unreserved_bytes() noexcept;
  void on_reserved(std::uint32_t bytes) noexcept { reserved_edge_ = reserved_edge_ + bytes; }
  /// The same for a later time. The edge stands still until begin_turn() moves it by these bytes.
  void await_turn(std::uint32_t bytes) noexcept;
  void begin_turn() noexcept;
  void end_pacing() noexcept { is_paced_ = false; }
  [[nodiscard]] bool awaits_link() const noexcept { return awaits_link_; }

  // Acknowledgements.

  void owe_ack() noexcept { ack_owed_ = true; }
  /// No second segment came while the ACK was delayed, so the peer may wait for it, as Nagle's
  /// algorithm does (RFC 9293 3.7.4): the next segments are acknowledged without delay.
  void on_late_ack() noexcept {
    ack_owed_ = true;
    quick_acks_ = limits::quick_acks_after_delay;
  }
  [[nodiscard]] bool owes_ack() const noexcept {
    return ack_owed_ || owes_duplicates() || has_repetition();
  }
  /// Every duplicate goes out on its own: the peer counts them to find a loss.
  [[nodiscard]] bool owes_duplicates() const noexcept { return duplicates_owed_ > 0; }
  /// Any segment acknowledges all text so far; `is_bare`: this one has no text.
  void on_ack_sent(bool is_bare) noexcept;
  /// Whether all text of the segment lies in front of RCV.NXT, and there is some.
  [[nodiscard]] bool is_repetition(const segment& arrived) const noexcept {
    return arrived.payload_bytes > 0 && arrived.seq + arrived.length() <= next_;
  }
  /// Text in front of RCV.NXT has arrived again: the peer hears so at once.
  void on_repetition(const segment&) noexcept;
  /// Fills in what has arrived twice (RFC 2883), then what lies behind a gap. returns: how many
  /// blocks. requires: room for two.
  [[nodiscard]] std::uint8_t sack_blocks(std::span<sack_block> out) noexcept;
  /// The same without a repetition, which only a bare ACK reports. requires: has_gap().
  [[nodiscard]] std::uint8_t blocks_behind_gap(std::span<sack_block> out) noexcept {
    return buffer_.out_of_order().sack_blocks(out);
  }

  stream::input_meter meter;

 private:
  [[nodiscard]] taken keep_frame(sequence seq, slice bytes);
  [[nodiscard]] taken keep_large(sequence seq, slice bytes, std::uint32_t segment_bytes);
  [[nodiscard]] taken keep(sequence seq, slice bytes, bool copy);
  /// Counts a segment in order. returns: whether its ACK is owed at once.
  [[nodiscard]] bool count_for_ack(bool is_urgent) noexcept;
  void offer_front(stream::handler&, std::size_t bytes, instant now);
  /// returns: the least distance by which the right edge of the window moves.
  [[nodiscard]] std::uint32_t window_step(std::uint32_t mss) const noexcept;
  /// returns: what the peer may leave unread while input is crowded; 0 if no such limit applies.
  [[nodiscard]] std::uint32_t crowded_window() const noexcept;
  void discard() noexcept;
  [[nodiscard]] bool has_repetition() const noexcept { return repeated_.begin != repeated_.end; }
  [[nodiscard]] sequence possible_edge() const noexcept;
  [[nodiscard]] unsigned shift() const noexcept { return agreed_.shift ? limits::window_shift : 0; }

  environment& env_;
  const handshake& agreed_;
  receive_buffer buffer_;
  window_growth growth_;
  receive_credit::share credit_;
  std::uint32_t left_bytes_ = 0;      ///< that the handler has seen, and left until more arrive
  std::uint32_t withheld_bytes_ = 0;  ///< behind those of the running offer
  sequence next_;
  sequence edge_;  ///< one past what the peer may send: never moves back
  sequence acked_;
  sequence reserved_edge_;         ///< see window_pacer
  sack_block repeated_{};          ///< has arrived twice, and no ACK has told; or empty
  std::optional<sequence> fin_;    ///< where the peer's stream ends, once known
  unsigned unacked_segments_ = 0;  ///< received in order, and no ACK has left since
  unsigned quick_acks_;            ///< segments that are still acknowledged without delay
  unsigned duplicates_owed_ = 0;
  std::uint8_t complete_reads_ = 0;  ///< see limits::reads_to_keep_up
  std::uint8_t full_windows_ = 0;    ///< recent renewals at which the window was used up
  bool ack_owed_ = false;
  bool awaits_link_ = false;
  bool is_paced_ = false;  ///< reserved_edge_ is valid
  bool yields_ = false;    ///< the peer is near, and there was much input at the last renewal
  bool paused_ = false;
  bool offering_ = false;  ///< on_bytes() is running: its bytes must stay
  bool closed_ = false;
  bool fresh_ = false;  ///< unread bytes to offer
  bool input_lost_ = false;
  bool end_of_stream_ = false;  ///< the peer's FIN is in
  bool end_told_ = false;
};

}  // namespace wirebird::tcp
