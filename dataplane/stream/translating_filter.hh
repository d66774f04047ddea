#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/filter.hh"
#include "dataplane/stream/scheduler.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::stream {

/// A filter that changes bytes in both directions (TLS, WebSocket). A derived class encodes and
/// decodes; this class keeps the promises of connection.hh, so such filters can be stacked.
///
/// Output stays in output() until the peer has acknowledged its encoded form, so a session sees its
/// true backlog. Only what the transport can send soon is encoded. Input is decoded one block at a
/// time, and only while the session reads.
///
/// A derived class writes bytes of its own (handshakes, control frames) to below().output() and
/// flushes below(). It must bound them itself. On the worker's thread.
class translating_filter : public filter {
 public:
  /// Output encoded at a time, when less than half as much waits unsent below: one large write.
  static constexpr std::size_t ahead_bytes_max = 128 * 1024;
  /// The same while more than half of the arena is in use: one TLS record.
  static constexpr std::size_t ahead_bytes_min = 16 * 1024;
  /// Input is decoded into blocks of this size, or of four times room_wanted(). A paused session
  /// holds at most two. While more than a quarter of the arena is in use, blocks are the smallest,
  /// so that paused sessions do not displace output.
  static constexpr std::uint32_t input_block_bytes = 32 * 1024;
  /// Bytes encoded before other connections have their turn.
  static constexpr std::size_t turn_bytes_max = 256 * 1024;
  /// How long close() waits for room below for the last output; then the connection is aborted.
  static constexpr duration close_time_max = std::chrono::seconds(2);
  /// A dry arena is asked again after this.
  static constexpr duration retry_time = std::chrono::milliseconds(2);

  /// Becomes the handler of `below`. There is no session until attach().
  translating_filter(connection& below, arena&, timer_wheel&, scheduler&) noexcept;

  void on_bytes(slice_queue& unread, instant now) final;
  void on_end_of_stream(instant now) override;
  void on_progress(instant now) override;
  [[nodiscard]] bool on_peer_gone(instant now) final;
  void on_ended(end_reason, instant now) final;

  [[nodiscard]] send_queue& output() noexcept final { return connection::output(); }
  void flush(instant now) final;
  void pause_reading() noexcept final;
  void resume_reading() noexcept final;
  void close(instant now) final;
  void abort(instant now) final;
  [[nodiscard]] pending_input pending() const noexcept final;
  [[nodiscard]] std::size_t sent_bytes() const noexcept final;
  [[nodiscard]] std::size_t buffer_allowance() const noexcept final;

  /// Another filter has been put between below() and this one. Output that is encoded already
  /// counts as acknowledged.
  void continue_on(connection& inserted) noexcept;

 protected:
  /// Takes bytes from the front of `wire` and writes what they mean to `room`. Called until it
  /// returns 0, also without a session and with an empty `wire`. returns: bytes written; 0: it
  /// needs more input. What it leaves in `wire` comes again with the next bytes or after wake().
  /// requires: 0 before attach().
  [[nodiscard]] virtual std::size_t decode(slice_queue& wire, mutable_bytes room, instant now) = 0;
  /// With less room than this left in a block, decode() gets a new one. 1 byte to 16 KiB.
  [[nodiscard]] virtual std::uint32_t room_wanted() const noexcept { return 1; }
  /// Appends to below().output() the encoded form of up to `count` bytes (> 0) of output() from
  /// `position` on. returns: bytes of output() encoded; 0: none until wake() or retry_later().
  [[nodiscard]] virtual std::size_t encode(std::uint64_t position, std::size_t count,
                                           instant now) = 0;
  /// Appends the last bytes of an orderly close to below().output(). At most once.
  virtual void encode_end(instant now) = 0;
  /// Last call: below() and the session are gone. The owner frees this object later, not here.
  virtual void on_gone(end_reason, instant now) = 0;

  /// decode() and encode() for bytes that pass unchanged.
  [[nodiscard]] static std::size_t decode_clear(slice_queue& wire, mutable_bytes room) noexcept;
  [[nodiscard]] std::size_t encode_clear(std::uint64_t position, std::size_t count, instant now);

  /// `session` lives on this connection from now on.
  void attach(handler& session) noexcept { set_handler(session); }
  /// Neither close() nor abort() was called, and the connection has not ended.
  [[nodiscard]] bool is_open() const noexcept { return phase_ == phase::open; }
  /// The session does not read.
  [[nodiscard]] bool is_paused() const noexcept { return is_paused_; }
  /// No decode() follows. The session hears of it behind the bytes decoded so far, those of a
  /// running decode() included. Without a session the connection closes. The first call counts.
  /// `reason`: for peer_closed the session hears on_end_of_stream(). For any other the connection
  /// closes and the session hears on_ended() with it.
  void end_input(end_reason reason) noexcept;
  /// Neither decode() nor on_end_of_stream() is called until wake().
  void hold_input() noexcept;
  /// Calls decode() and encode() again, soon but not from within this call.
  void wake() noexcept;
  /// The same after retry_time, for an encode() that found the arena dry.
  void retry_later(instant now) noexcept { take_turn_at(now + retry_time); }

 private:
  enum class phase : std::uint8_t { open, draining, closed, gone };

  /// output() up to `plain` is below().output() up to `encoded`.
  struct mark {
    std::uint64_t plain = 0;
    std::uint64_t encoded = 0;
  };
  struct turn_timer final : timer {
    explicit turn_timer(translating_filter& of) noexcept : owner(of) {}
    void on_timer(instant) override { owner.take_turn_soon(); }
    translating_filter& owner;
  };

  void take_turn_at(instant) noexcept;
  void take_turn_soon() noexcept { tasks_.wake(step_); }
  void take_turn(instant now);

  /// returns: whether it wants more from below.
  [[nodiscard]] bool read(slice_queue& wire, instant now);
  [[nodiscard]] bool decode_and_offer(slice_queue& wire, instant now);
  void offer(const slice_queue& wire, std::size_t new_bytes, instant now);
  [[nodiscard]] bool may_decode() const noexcept;
  void tell_input_end(instant now);

  void write(instant now);
  [[nodiscard]] std::size_t room_below() noexcept;
  [[nodiscard]] std::size_t as_plain_bytes(std::size_t encoded_bytes) const noexcept;
  void add_mark();
  void release_acknowledged() noexcept;

  arena& memory_;
  timer_wheel& timers_;
  scheduler& tasks_;
  turn_timer turn_{*this};
  job<translating_filter, &translating_filter::take_turn> step_{*this};
  input_meter meter_;                          ///< of the decoded bytes
  slice_queue decoded_;                        ///< that the session has not taken
  const slice_queue* offered_wire_ = nullptr;  ///< the undecoded rest, while the session reads
  ring_queue<mark> marks_;
  std::uint64_t flushed_to_ = 0;  ///< positions in output()
  std::uint64_t encoded_to_ = 0;
  instant close_by_{};
  phase phase_ = phase::open;
  std::optional<end_reason> input_end_;
  bool is_end_told_ = false;
  bool is_drained_ = true;     ///< decode() has nothing more without further input
  bool is_paused_ = false;     ///< by the session
  bool is_held_ = false;       ///< by the derived class
  bool is_offer_due_ = false;  ///< the session has resumed since it last saw decoded_
};

}  // namespace wirebird::stream
