#pragma once

#include <string_view>

namespace wirebird::control {

/// Lines on stderr, which wirebird reads or shares. Never waits: a line that finds the pipe full is
/// counted, and the next one says how many are missing. The loop's thread.
class own_log {
 public:
  void write(std::string_view text);

 private:
  unsigned missing_ = 0;
};

}  // namespace wirebird::control
