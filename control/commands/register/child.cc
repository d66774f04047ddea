#include "control/commands/register/child.hh"

#include "control/commands/command_line.hh"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::commands {

child::child(std::vector<std::string> words) {
  std::vector<char*> arguments;
  for (std::string& each : words) arguments.push_back(each.data());
  arguments.push_back(nullptr);
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the kernel keeps no exit code
  const pid_t parent = getpid();
  id_ = fork();
  if (id_ < 0) throw failure(std::string("cannot start a process: ") + std::strerror(errno));
  setpgid(id_, id_);  // in both processes, since either may run first
  if (id_ > 0) return;
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != parent) _exit(exit_failure);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  std::signal(SIGPIPE, SIG_DFL);
  execvp(words.front().c_str(), arguments.data());
  std::fprintf(stderr, "wirebird: cannot run %s: %s\n", words.front().c_str(),
               std::strerror(errno));
  _exit(127);
}

child::~child() {
  tell_group(SIGKILL);
  tell(SIGKILL);  // it may have left the group
  waitpid(id_, nullptr, 0);
}

void child::tell(int signal_number) const {
  kill(id_, signal_number);
}

void child::tell_group(int signal_number) const {
  killpg(id_, signal_number);
}

std::optional<int> child::result() const {
  siginfo_t end{};
  waitid(P_PID, static_cast<id_t>(id_), &end, WEXITED | WNOHANG | WNOWAIT);
  if (end.si_pid == 0) return std::nullopt;
  return end.si_code == CLD_EXITED ? end.si_status : 128 + end.si_status;
}

}  // namespace wirebird::commands
