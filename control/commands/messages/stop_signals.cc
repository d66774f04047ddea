#include "control/commands/messages/stop_signals.hh"

#include "control/commands/command_line.hh"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include <sys/eventfd.h>

namespace wirebird::commands {

namespace {

constexpr std::array stop_signal_numbers{SIGINT, SIGTERM};

// A signal handler has no other way to its state.
volatile std::sig_atomic_t arrived_stop_signal = 0;
volatile std::sig_atomic_t stop_descriptor = -1;

void on_stop_signal(int number) {
  const int error = errno;
  if (arrived_stop_signal != 0) {
    std::signal(number, SIG_DFL);
    std::raise(number);
  }
  arrived_stop_signal = number;
  eventfd_write(stop_descriptor, 1);
  errno = error;
}

}  // namespace

stop_signals::stop_signals(bool resumes_calls) {
  stop_descriptor = eventfd(0, EFD_CLOEXEC);
  if (stop_descriptor < 0)
    throw failure(std::string("cannot wait for signals: ") + std::strerror(errno));
  for (const int number : stop_signal_numbers) {
    struct sigaction action{};
    if (sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) continue;
    action.sa_handler = on_stop_signal;
    action.sa_flags = resumes_calls ? SA_RESTART : 0;
    sigaction(number, &action, nullptr);
  }
}

bool stop_signals::has_arrived() const noexcept {
  return arrived_stop_signal != 0;
}

int stop_signals::descriptor() const noexcept {
  return stop_descriptor;
}

void stop_signals::repeat() const noexcept {
  if (has_arrived()) std::raise(arrived_stop_signal);
}

}  // namespace wirebird::commands
