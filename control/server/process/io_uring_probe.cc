#include "control/server/process/io_uring_probe.hh"

#include "dataplane/sockets/send_ring.hh"

#include <cerrno>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

bool may_try_io_uring() {
  if (prctl(PR_GET_SECCOMP, 0, 0, 0, 0) == 0) return true;
  const pid_t child = fork();
  if (child < 0) return false;
  if (child == 0) {
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);  // a kill must leave no core dump
    sockets::send_ring ring;
    ring.open();
    _exit(ring.enable() ? 0 : 1);
  }
  int status = 0;
  while (waitpid(child, &status, 0) < 0)
    if (errno != EINTR) return false;
  return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

}  // namespace wirebird::agent
