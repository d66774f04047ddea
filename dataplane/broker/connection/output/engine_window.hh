#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/broker/connection/output/deferred_withdrawals.hh"
#include "dataplane/broker/connection/output/queue_marks.hh"
#include "dataplane/stream/filter.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace wirebird::broker {

/// A filter on an account's link to a standalone storage engine, which bounds what the engine has
/// not read yet. A backlog therefore stays in output(), where lines of interest, acknowledgements
/// and PINGs can pass it. The filter writes a PING after each quarter of the window, and each PONG
/// makes room. It makes no publisher wait: back_pressure sees the backlog as on any link.
/// dataplane/engine/README.md explains the order that results. On the worker's thread.
///
/// Invariants:
/// - While the window is not full, there is no backlog: the next flush() releases all of output()
///   to the transport. So whatever priority_output() has taken never waits behind a later line.
/// - While the window is full, a PING is unanswered or the transport has released bytes left to
///   send. So a PONG or the transport's progress always ends that state.
/// - The backlog is released in whole messages and in order. What passes it takes none of its room.
/// - An acknowledgement passes no message of its own sender. Otherwise a crash of the engine could
///   keep the acknowledgement of a job and lose the job's result.
/// - A deferred withdrawal is written exactly at its place in the backlog, unless memory is short.
///   So the engine delivers no later message to that inbox.
/// - The link hears of progress only if the backlog has shrunk or is empty, because the socket of a
///   frozen engine still takes the lines that pass.
///
/// requires: on_ping() follows every PING of the link, because PONGs are matched by their order.
/// The link's outlet is closed during each call.
class engine_window final : public stream::filter {
 public:
  /// The *load* of output is its bytes plus this much for each message.
  static constexpr std::uint64_t message_load = 2048;
  /// About 4,000 small messages or 8 MiB of large ones. The engine reads either in milliseconds.
  static constexpr std::uint64_t unread_load_max = 8 * 1024 * 1024;
  static constexpr std::uint64_t load_between_pings = unread_load_max / 4;
  /// Memory that released output may hold in the transport's queue, where it stops no publisher.
  static constexpr std::size_t transport_bytes_max = 512 * 1024;

  /// `messages`: the link's count of the messages that it has written. It outlives this object.
  engine_window(stream::connection& transport, stream::handler& link, arena&,
                const std::uint64_t& messages) noexcept;

  [[nodiscard]] bool is_full() const noexcept { return is_full_; }
  /// returns: the queue for whole lines that must not wait behind a backlog.
  [[nodiscard]] stream::send_queue& priority_output() noexcept {
    return is_full_ ? below().output() : output();
  }
  /// Precedes the messages that a connection writes to output(), except for its requests.
  void before_messages(std::uint64_t sender) {
    if (is_full_) mark_sender(publishers_, sender);
  }
  /// Precedes the pulls and direct gets that a connection writes to output().
  void before_requests(std::uint64_t sender) {
    if (is_full_) mark_sender(requesters_, sender);
  }
  /// returns: the value of released() from which the backlog holds none of the publishes so far of
  /// this connection. Its requests and acknowledgements do not count, since no stream stores them.
  [[nodiscard]] std::uint64_t publisher_mark(std::uint64_t sender) const noexcept;
  /// returns: the queue for `count` acknowledgements with this subject. They join the backlog if it
  /// holds a message of their sender. They also do if more than `passed_bytes_max`, and more than
  /// transport_bytes_max, have passed it and are still unsent.
  [[nodiscard]] stream::send_queue& acknowledgement_output(std::uint64_t sender,
                                                           std::string_view subject,
                                                           std::size_t count,
                                                           std::uint64_t passed_bytes_max);
  /// returns: whether an acknowledgement or a deferred withdrawal has been written since the last
  /// call of this function.
  [[nodiscard]] bool take_consumer_change() noexcept {
    return std::exchange(has_consumer_change_, false);
  }
  /// returns: the value of released() from which the backlog holds none of the acknowledgements so
  /// far for this `STREAM.CONSUMER`.
  [[nodiscard]] std::uint64_t acknowledgement_mark(std::string_view consumer) const noexcept;
  /// returns: the unsent bytes that have passed the backlog since its last release.
  [[nodiscard]] std::uint64_t passed_bytes() noexcept;
  /// returns: the position in output() at which the backlog begins.
  [[nodiscard]] std::uint64_t released() noexcept { return output().begin_position(); }

  /// Makes the `LS-` of this `STREAM.CONSUMER`'s inbox follow the present backlog. returns: false
  /// if the backlog holds no acknowledgement for that consumer, or if too many withdrawals wait.
  [[nodiscard]] bool defer_withdrawal(std::string_view subject, std::string_view queue,
                                      std::string_view consumer);
  [[nodiscard]] deferred_withdrawals& withdrawals() noexcept { return withdrawals_; }

  /// The link has written a PING to priority_output().
  void on_ping();
  /// Makes on_pong() report the answer to the latest PING, instead of any earlier one.
  void await_latest_ping() noexcept { awaited_ping_ = pings_; }
  /// Sends the backlog that has room now. returns: whether this PONG answers the awaited PING.
  [[nodiscard]] bool on_pong(instant now);
  /// Releases the whole backlog, so that the next PING follows every message.
  void release_all();

  // stream::filter.
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): a plain filter has no queue of its own.
  [[nodiscard]] stream::send_queue& output() noexcept override { return connection::output(); }
  void flush(instant now) override;
  void close(instant now) override;
  void abort(instant now) override;
  void on_progress(instant now) override;
  void on_ended(stream::end_reason, instant now) override;

 private:
  /// Whole messages of output(), which are released together.
  struct segment {
    std::uint64_t end = 0;  ///< a position in output()
    std::uint64_t load = 0;
  };

  /// Segments are whole messages, so the next message has left as soon as its first byte has.
  [[nodiscard]] std::uint64_t next_mark() noexcept { return output().end_position() + 1; }
  void mark_sender(queue_marks& of_kind, std::uint64_t sender);
  [[nodiscard]] bool has_room() noexcept;
  void update_fullness() noexcept;
  /// Makes a segment of the output that belongs to none yet.
  void end_segment();
  void release_segment();
  void write_due_withdrawals();
  /// Releases the segments that have room. returns: whether there was any.
  bool release();
  void discard() noexcept;

  const std::uint64_t& messages_;
  std::uint64_t counted_messages_;  ///< those of `messages_` that are in a segment or have passed
  ring_queue<segment> backlog_;
  deferred_withdrawals withdrawals_;
  queue_marks publishers_;
  queue_marks requesters_;                ///< the senders of requests and of acknowledgements
  std::uint64_t other_senders_mark_ = 0;  ///< of all for which these two had no room
  queue_marks acknowledgements_;          ///< by consumer
  std::uint64_t released_load_ = 0;       ///< a running total, like the next two
  std::uint64_t pinged_load_ = 0;         ///< in front of the latest PING
  std::uint64_t read_load_ = 0;           ///< in front of the latest answered PING
  ring_queue<std::uint64_t> open_pings_;  ///< the load in front of each
  std::uint64_t pings_ = 0;
  std::uint64_t awaited_ping_ = 0;    ///< counted from 1
  std::uint64_t released_end_ = 0;    ///< of the last segment, as a position of the transport
  std::uint64_t reported_begin_ = 0;  ///< of output(), when the link last heard of progress
  bool is_full_ = false;
  bool has_consumer_change_ = false;
};

}  // namespace wirebird::broker
