#pragma once

#include "control/server/log/log_target.hh"

#include <chrono>
#include <memory>
#include <string>
#include <thread>

namespace wirebird::agent {

/// Writes lines to one target on its own thread, so that only this thread waits for the target. It
/// counts lines that find the queue full and lines that the target refuses; one line in their place
/// gives the number. Lines about clients leave room for the others. Main thread, unless stated
/// otherwise.
class log_writer {
 public:
  enum class state : std::uint8_t { opening, open, failed };

  /// `opens_late`: the thread calls target->open(), which may take long.
  /// throws: std::system_error if the system cannot start another thread.
  explicit log_writer(std::unique_ptr<log_target>, bool opens_late = false);
  /// As finish(), but does not wait for a target that is still opening.
  ~log_writer();
  log_writer(const log_writer&) = delete;
  log_writer& operator=(const log_writer&) = delete;

  /// Waits up to `patience` for the target to open.
  state wait_until_open(std::chrono::milliseconds patience);
  /// returns: why it failed to open.
  [[nodiscard]] std::string error() const;

  /// Never waits.
  void push(log_record);
  /// Lines pushed from now on follow those of `last`. If `last` hangs, they wait for a limited
  /// time.
  void follow(std::unique_ptr<log_writer> last);
  /// Waits until the target has all lines: up to `patience` for each line, and log_end_patience in
  /// all. A thread that hangs is left alone. Any thread.
  void finish(std::chrono::milliseconds patience);

 private:
  struct shared;

  std::shared_ptr<shared> shared_;
  std::thread thread_;
};

}  // namespace wirebird::agent
