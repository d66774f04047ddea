#include "control/process/helper_process.hh"

#include <array>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

int start_helper(const std::function<void(int socket)>& work) {
  std::array<int, 2> ends{-1, -1};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return -1;
  if (fork() == 0) {
    const int kept = dup2(ends[1], STDERR_FILENO + 1);
    closefrom(STDERR_FILENO + 2);  // unlike close_range(), it also works before Linux 5.9
    work(kept);
    _exit(0);
  }
  close(ends[1]);
  return ends[0];
}

}  // namespace wirebird::control
