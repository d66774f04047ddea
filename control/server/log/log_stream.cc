#include "control/server/log/log_stream.hh"

#include <cerrno>
#include <string_view>

#include <poll.h>
#include <unistd.h>

namespace wirebird::agent {

int line_stream::write(int file, std::string line) {
  if (is_torn_) line.insert(0, "\n");
  std::string_view rest = line;
  while (!rest.empty()) {
    const ssize_t count = ::write(file, rest.data(), rest.size());
    if (count > 0) {
      rest.remove_prefix(static_cast<std::size_t>(count));
      continue;
    }
    const int error = count < 0 ? errno : ENOSPC;
    if (error == EINTR) continue;
    if (error != EAGAIN) {
      is_torn_ = is_torn_ || rest.size() < line.size();
      return error;
    }
    // Another process that shares the descriptor has made it non-blocking.
    pollfd waited{file, POLLOUT, 0};
    ::poll(&waited, 1, -1);
  }
  is_torn_ = false;
  return 0;
}

stderr_target::stderr_target() : is_terminal_(::isatty(STDERR_FILENO) == 1) {}

int stderr_target::write(const log_record& record) {
  return lines_.write(STDERR_FILENO, line_of(record, is_terminal_));
}

}  // namespace wirebird::agent
