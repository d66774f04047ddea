#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/options.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::stream {
class work_budget;
}  // namespace wirebird::stream

namespace wirebird::broker {

class subscriber;
struct touched_tag;

/// Why a connection is in the flush queue.
enum class flush_class : std::uint8_t {
  urgent,    ///< it has a reply, or too much output to wait
  fresh,     ///< it has messages, and run() has not classified it yet
  gathered,  ///< it has messages of backlogged input
  bulk,      ///< it has only messages of wide fan-outs
};

/// Connections with output that was not passed to their transport yet, in the order of their
/// flushes.
///
/// Replies and the messages of sparse connections are flushed first, in the same iteration as far
/// as the budget goes. The output of wide fan-outs, and that of busy subscribers while input is
/// backlogged, waits until it is worth a system call, a time limit passes or no more input follows.
/// It is then flushed for one slice of time in each iteration. A connection is flushed as a whole,
/// so a reply takes the messages in front of it along. One worker.
class flush_queue {
 public:
  explicit flush_queue(const options& rules) noexcept;

  /// The connection has output that must not wait.
  void add(subscriber&) noexcept;
  /// The connection has messages of a narrow fan-out.
  void add_messages(subscriber&) noexcept;
  /// The connection has output of a wide fan-out.
  void add_bulk(subscriber&, instant now) noexcept;
  /// Flushes what is due. `more_follows`: wide fan-outs had to stop and will go on.
  void run(instant now, bool more_follows, stream::work_budget&);

  [[nodiscard]] bool has_work() const noexcept { return !prompt_.empty() || may_have_deferred_; }
  /// The last run's budget did not reach all that was due.
  [[nodiscard]] bool is_behind() const noexcept { return is_behind_; }

 private:
  using line = intrusive_list<subscriber, touched_tag>;

  [[nodiscard]] std::size_t deferred_bytes_max() const noexcept;
  void on_gathered_more(subscriber&) noexcept;
  void make_full(subscriber&) noexcept;
  /// Flushes the prompt line after backlogged input, except for the connections that may wait.
  void sort_prompt(std::size_t& left, instant now, const stream::work_budget&);
  void run_deferred(std::size_t left, instant now, bool more_follows, stream::work_budget&);

  const options& rules_;
  line prompt_;
  line gathering_;               ///< longest wait first
  line bulk_;                    ///< longest wait first
  line late_;                    ///< gathered output that is due; its `deferred_since` is `never`
  line full_;                    ///< the same for bulk output that has reached bulk_bytes_max
  std::size_t round_bytes_ = 0;  ///< the budget used since backlogged input began to wait
  bool may_have_deferred_ = false;
  bool is_behind_ = false;
};

}  // namespace wirebird::broker
