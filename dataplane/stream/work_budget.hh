#pragma once

#include "dataplane/base/time.hh"

namespace wirebird::stream {

/// Measures work within an iteration. A worker's thread supplies the real time, and a simulation a
/// deterministic one. Only differences between its readings have a meaning.
class work_clock {
 public:
  [[nodiscard]] virtual instant read() noexcept = 0;

 protected:
  ~work_clock() = default;
};

/// Divides a worker's time, so that sparse connections wait for backlogged ones for one short slice
/// at most. The transport and the flush queue also use it to tell each other about their backlogs.
/// Without a clock no connection counts as backlogged, and only the limits in bytes apply.
class work_budget {
 public:
  /// lifetime: the clock outlives the last iteration.
  void set_clock(work_clock& clock) noexcept { clock_ = &clock; }
  [[nodiscard]] bool has_clock() const noexcept { return clock_ != nullptr; }
  [[nodiscard]] instant read_clock() const noexcept {
    return has_clock() ? clock_->read() : instant{};
  }

  void begin_iteration(instant now) noexcept {
    now_ = now;
    has_sparse_input_ = has_bulk_input_ = has_input_left_ = false;
  }
  [[nodiscard]] instant now() const noexcept { return now_; }

  /// Whether a sparse connection has sent something recently.
  [[nodiscard]] bool has_sparse_clients() const noexcept;
  /// returns: the time for backlogged input in one iteration, and again for backlogged output. It
  /// is short while there are sparse clients, and longer otherwise, which is more efficient.
  [[nodiscard]] duration slice() const noexcept;
  /// Decides whether backlogged connections are read in this iteration. `sparse_time`: what the
  /// others have just taken. returns: for how long further turns may begin; zero: none begins.
  [[nodiscard]] duration grant_backlog(duration sparse_time) noexcept;

  void on_sparse_input() noexcept {
    has_sparse_input_ = true;
    sparse_at_ = now_;
  }
  /// A backlogged connection or lane was read.
  void on_bulk_input() noexcept { has_bulk_input_ = has_clock(); }
  /// Backlogged connections wait for another turn.
  void on_input_left() noexcept { has_input_left_ = true; }
  [[nodiscard]] bool has_sparse_input() const noexcept { return has_sparse_input_; }
  [[nodiscard]] bool has_bulk_input() const noexcept { return has_bulk_input_; }
  [[nodiscard]] bool has_input_left() const noexcept { return has_input_left_; }
  /// Whether the next iteration is likely to add to the output of this one.
  [[nodiscard]] bool expects_input() const noexcept { return has_bulk_input_ || has_input_left_; }

  /// Large outputs are due, so backlogged input and wide fan-outs wait for them.
  void set_output_behind(bool is_behind) noexcept { is_output_behind_ = is_behind; }
  [[nodiscard]] bool is_output_behind() const noexcept { return is_output_behind_; }

 private:
  work_clock* clock_ = nullptr;
  instant now_{};
  instant sparse_at_ = instant::min();
  instant skipped_since_{};
  bool has_sparse_input_ = false;
  bool has_bulk_input_ = false;
  bool has_input_left_ = false;
  unsigned char skipped_ = 0;  ///< iterations in a row without a turn for the backlog
  bool is_output_behind_ = false;
};

}  // namespace wirebird::stream
