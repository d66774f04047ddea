#include "control/server/process/signals.hh"

#include "dataplane/base/check.hh"
#include "protocol/plane/state_record.hh"

#include <csignal>

#include <sys/signalfd.h>
#include <unistd.h>

namespace wirebird::agent {

signals::signals(event_loop& loop) : watch_(loop, -1, [this] { receive(); }) {
  // Writing to a connection that the peer has reset must not end the process.
  std::signal(SIGPIPE, SIG_IGN);
  sigset_t handled;
  sigemptyset(&handled);
  for (const int number :
       {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, protocol::plane::probe_signal})
    sigaddset(&handled, number);
  check(sigprocmask(SIG_BLOCK, &handled, nullptr) == 0);
  descriptor_.reset(signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC));
  check(descriptor_.get() >= 0, "no signalfd");
  watch_.set(descriptor_.get());
}

void signals::receive() {
  for (signalfd_siginfo info{}; read(descriptor_.get(), &info, sizeof info) == sizeof info;) {
    const auto number = static_cast<int>(info.ssi_signo);
    if (number == protocol::plane::probe_signal)
      is_probed = true;
    else
      received.push_back(number);
  }
}

std::string_view text_of_signal(int number) noexcept {
  switch (number) {
    case SIGINT: return "interrupt";
    case SIGTERM: return "terminated";
    case SIGHUP: return "hangup";
    case SIGUSR1: return "user defined signal 1";
    case SIGUSR2: return "user defined signal 2";
    default: return "unknown";
  }
}

}  // namespace wirebird::agent
