#pragma once

#include "control/registry/registry.hh"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace wirebird::commands {

/// Tells the user what has happened. Any thread.
using reporter = std::function<void(std::string_view event, const std::string& detail)>;

/// Keeps an instance in one directory, with a thread of its own: a directory that is down holds up
/// neither the checks nor the other directories.
class announcer {
 public:
  /// `renewal`: the pause between two calls of directory::announce().
  announcer(std::unique_ptr<control::directory>, std::chrono::milliseconds renewal, reporter);
  /// Withdraws the instance, and waits for that.
  ~announcer();

  /// Whether the directory shall list the instance; at first it shall not. Returns at once.
  void set_listed(bool is_wanted);

 private:
  void run();
  /// returns: whether it succeeded.
  bool announce();
  void withdraw();

  const std::unique_ptr<control::directory> in_;
  const std::chrono::milliseconds renewal_;
  const reporter report_;
  enum class outcome { none, announced, failed } last_ = outcome::none;  ///< of the thread

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_wanted_ = false, is_ending_ = false;
  std::thread thread_;
};

}  // namespace wirebird::commands
