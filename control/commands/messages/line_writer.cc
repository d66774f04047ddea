#include "control/commands/messages/line_writer.hh"

#include "control/commands/command_line.hh"

#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>

#include <poll.h>
#include <unistd.h>

namespace wirebird::commands {

void line_writer::add(std::string_view line) {
  if (lines_.size() + line.size() > PIPE_BUF) flush();
  lines_ += line;
}

void line_writer::flush() {
  std::string_view rest = lines_;
  while (!rest.empty()) {
    std::array<pollfd, 2> events{{{STDOUT_FILENO, POLLOUT, 0}, {interruption_, POLLIN, 0}}};
    if (poll(events.data(), events.size(), -1) < 0 && errno == EINTR) continue;
    if (events[0].revents == 0) break;
    // After the signal, nothing would interrupt a write of more than a pipe is sure to take.
    const std::size_t most = events[1].revents != 0 ? PIPE_BUF : rest.size();
    const ssize_t count = write(STDOUT_FILENO, rest.data(), rest.substr(0, most).size());
    if (count < 0 && errno != EINTR && errno != EAGAIN) break;
    if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
  }
  const bool is_written = rest.empty();
  lines_.clear();
  if (!is_written) throw failure("cannot write the output");
}

}  // namespace wirebird::commands
