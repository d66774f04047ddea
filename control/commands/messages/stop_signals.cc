#include "control/commands/messages/stop_signals.hh"

#include "control/commands/command_line.hh"

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <string>

#include <sys/eventfd.h>

namespace wirebird::commands {

namespace {

constexpr std::array stop_signal_numbers{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
/// timeout(1) and other wrappers send one signal to the process and again to its group.
constexpr std::chrono::milliseconds repetition_time{500};

// A signal handler has no other way to its state.
volatile std::sig_atomic_t arrived_stop_signal = 0;
volatile std::sig_atomic_t stop_descriptor = -1;
volatile std::sig_atomic_t dependent_group = 0;
std::atomic<std::chrono::steady_clock::time_point> first_signal_time{};
static_assert(decltype(first_signal_time)::is_always_lock_free);

void end_by_signal(int number) noexcept {
  if (dependent_group != 0) kill(-dependent_group, number);
  std::signal(number, SIG_DFL);
  std::raise(number);
}

void on_stop_signal(int number) {
  const int error = errno;
  const auto now = std::chrono::steady_clock::now();
  if (number == SIGHUP || number == SIGQUIT ||
      (arrived_stop_signal != 0 && now >= first_signal_time.load() + repetition_time)) {
    end_by_signal(number);
  } else if (arrived_stop_signal == 0) {
    first_signal_time = now;
    arrived_stop_signal = number;
    eventfd_write(stop_descriptor, 1);
  }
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
  if (has_arrived()) end_by_signal(arrived_stop_signal);
}

void stop_signals::share_end_with(pid_t group) noexcept {
  dependent_group = group;
}

}  // namespace wirebird::commands
