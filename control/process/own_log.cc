#include "control/process/own_log.hh"

#include <climits>
#include <string>

#include <poll.h>
#include <unistd.h>

namespace wirebird::control {

void own_log::write(std::string_view text) {
  std::string line = "wirebird-control: ";
  if (missing_ > 0) line += "(" + std::to_string(missing_) + " lines before this are missing) ";
  // A pipe with room takes this many bytes at once.
  line.append(text.substr(0, PIPE_BUF - line.size() - 1)).append("\n");
  pollfd room{STDERR_FILENO, POLLOUT, 0};
  const bool is_written =
      poll(&room, 1, 0) == 1 && ::write(STDERR_FILENO, line.data(), line.size()) > 0;
  missing_ = is_written ? 0 : missing_ + 1;
}

}  // namespace wirebird::control
