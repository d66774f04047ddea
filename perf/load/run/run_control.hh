// Connects the runs with the process around them. A signal must not end the process while a stream
// exists, and the user needs some notes before the run has a report. Any thread may call any
// function.
#pragma once

#include <atomic>
#include <iostream>
#include <mutex>
#include <set>
#include <string>

#include <unistd.h>

namespace wirebird::load {

class run_control {
 public:
  /// `shows_progress`: on a terminal. A comparison has a progress line of its own.
  explicit run_control(bool shows_progress) : shows_progress_(shows_progress && is_terminal_) {}

  /// Makes the current run and all later ones fail at their next wait.
  void interrupt() { is_interrupted_ = true; }
  [[nodiscard]] bool is_interrupted() const { return is_interrupted_; }
  /// A run holds this lock while its stream may exist. The thread that ends the process takes the
  /// lock after interrupt(), and so waits until the stream is deleted.
  [[nodiscard]] std::unique_lock<std::mutex> delay_exit() { return std::unique_lock(exit_lock_); }

  /// Writes a line to the standard error, unless an earlier run has written the same.
  void note(const std::string& text) {
    const std::lock_guard guard(notes_lock_);
    if (notes_.insert(text).second)
      std::cerr << (is_terminal_ ? erase_line : "") + ("wirebird-bench: " + text + "\n");
  }
  /// Replaces the progress line. An empty text removes the line.
  void show_progress(const std::string& text) const {
    if (shows_progress_) std::cerr << erase_line + text;
  }

 private:
  static constexpr const char* erase_line = "\r\033[K";

  bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  bool shows_progress_;
  std::atomic<bool> is_interrupted_{false};
  std::mutex exit_lock_;
  std::mutex notes_lock_;
  std::set<std::string> notes_;
};

}  // namespace wirebird::load
