#pragma once

#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::broker {

class subscriber;

/// The task that passes the output of one connection to its transport.
class flush_task : public stream::task {
  friend class flush_queue;
  enum class place : std::uint8_t { interactive, due, narrow, wide };

  place place_{};           ///< while it is queued
  std::uint32_t mark_ = 0;  ///< the bytes that its line had gathered when it joined
  instant since_{};         ///< when it joined its line, or was last flushed between bursts
  stream::rate_meter output_rate_;
};

/// Gathers output as stream::policy says, which saves system calls. A connection is flushed as a
/// whole, so a reply takes the messages in front of it along. One worker.
class flush_queue {
 public:
  flush_queue(const options& rules, stream::scheduler& tasks) noexcept
      : rules_(rules), tasks_(tasks) {}
  /// Other workers must see their records before a client sees any later output.
  void publish_first(lane_writer& lanes) noexcept { lanes_ = &lanes; }

  /// The connection has output that must not wait for more.
  void add(subscriber&) noexcept;
  /// The connection has new messages that add `bytes` to the memory. `is_busy`: their publisher is.
  void add_messages(flush_task& one, std::size_t bytes, bool is_busy, instant now) noexcept {
    note_output();
    if (one.is_queued() || is_busy || !tasks_.is_interactive())
      return gather(one, bytes, is_busy, now);
    make_interactive(one);
  }
  /// The connection has output of a wide fan-out.
  void add_wide(subscriber&, instant now) noexcept;
  /// The connection has a line of interest, which thousands of others may get too.
  void add_interest(subscriber&) noexcept;
  /// A connection has new output, or holds some for later. The functions above call this.
  void note_output() noexcept { has_new_output_ = true; }
  void forget_output() noexcept { has_new_output_ = false; }
  [[nodiscard]] bool has_new_output() const noexcept { return has_new_output_; }
  [[nodiscard]] bool has_wide() const noexcept { return !wide_.members.empty(); }
  /// Flushes the output of wide fan-outs now. requires: a task, and no open batch.
  void flush_wide(instant now);
  /// Whether wide fan-outs, which mostly share their text, have outrun the flushes.
  [[nodiscard]] bool is_behind() noexcept;
  /// Between bursts of input, a connection that gets many messages waits for the last burst, so
  /// that they share packets. returns: whether its flush has been postponed.
  [[nodiscard]] bool postpones(flush_task& one, std::size_t messages, instant now) noexcept {
    if (!tasks_.is_between_bursts()) return false;
    if (messages <= 1 && std::exchange(one.since_, now) != now) return false;
    tasks_.postpone(one);
    return true;
  }
  void before_flush(flush_task& one, std::size_t messages, instant now) noexcept {
    one.output_rate_.add(messages * stream::policy::output_message_bytes, now);
    if (lanes_ != nullptr) lanes_->publish();
  }

 private:
  using place = flush_task::place;

  /// Connections in the order of their flushes. Each line is one task, so that no connection waits
  /// behind the thousands of another line.
  struct line final : stream::task {
    line(flush_queue& queue, place which, stream::policy::gathering most) noexcept
        : owner(queue), name(which), limit(most) {}
    void step(instant now) override;
    void join(subscriber&, instant now) noexcept;
    void on_grown(subscriber&, instant now) noexcept;
    void prefetch_next() noexcept;
    [[nodiscard]] bool is_front_due(instant now) noexcept;

    flush_queue& owner;
    place name;
    stream::policy::gathering limit;
    stream::task_list members;
    std::uint32_t gathered = 0;  ///< bytes; wraps around
    std::uint64_t grown_in = 0;  ///< an iteration
    instant grown_at{};
  };

  void make_interactive(flush_task& one) noexcept {
    one.dequeue();
    one.place_ = place::interactive;
    tasks_.wake(one);
  }
  void gather(flush_task&, std::size_t bytes, bool is_busy, instant now) noexcept;

  const options& rules_;
  stream::scheduler& tasks_;
  lane_writer* lanes_ = nullptr;  ///< null: there are no other workers
  bool has_new_output_ = false;
  line due_{*this, place::due, {}};
  line narrow_{*this, place::narrow, stream::policy::narrow_gathering};
  line wide_{*this, place::wide, stream::policy::wide_gathering};
};

}  // namespace wirebird::broker
