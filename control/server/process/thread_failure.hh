#pragma once

#include <string>
#include <system_error>

namespace wirebird::agent {

/// returns: the sentence for the log about an exception from the start of a thread.
[[nodiscard]] inline std::string thread_failure(const std::system_error& error) {
  std::string text = "cannot start a thread: " + error.code().message();
  if (error.code() == std::errc::resource_unavailable_try_again)
    text += "; check the limits on tasks (pids.max, TasksMax, ulimit -u) and on memory (ulimit -v)";
  return text;
}

}  // namespace wirebird::agent
