#include "control/server/process/inherited_state.hh"

#include <algorithm>
#include <csignal>
#include <cstddef>

#include <pthread.h>
#include <sys/resource.h>
#include <sys/stat.h>

namespace wirebird::agent {

namespace {

/// Linux gives a thread this stack size if no limit is set.
constexpr std::size_t stack_bytes_min = std::size_t{8} << 20;

void settle_signals() noexcept {
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGXFSZ, SIG_IGN);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

void settle_umask() noexcept {
  const mode_t inherited = umask(0);
  umask((inherited & ~mode_t{S_IRWXU}) | S_IWOTH);
}

/// Raises the soft limit to `wanted`, or as far as the hard limit permits.
template <typename Resource>
void raise_limit(Resource which, rlim_t wanted) noexcept {
  rlimit limit{};
  if (getrlimit(which, &limit) != 0 || limit.rlim_cur >= wanted) return;
  limit.rlim_cur = std::min(wanted, limit.rlim_max);
  setrlimit(which, &limit);
}

void settle_threads() noexcept {
  raise_limit(RLIMIT_NPROC, RLIM_INFINITY);
  raise_limit(RLIMIT_STACK, stack_bytes_min);
  pthread_attr_t threads;
  if (pthread_getattr_default_np(&threads) != 0) return;
  std::size_t bytes = 0;
  pthread_attr_getstacksize(&threads, &bytes);
  if (bytes < stack_bytes_min && pthread_attr_setstacksize(&threads, stack_bytes_min) == 0)
    pthread_setattr_default_np(&threads);
  pthread_attr_destroy(&threads);
}

}  // namespace

void settle_inherited_state() noexcept {
  settle_signals();
  settle_umask();
  settle_threads();
  raise_limit(RLIMIT_FSIZE, RLIM_INFINITY);
}

}  // namespace wirebird::agent
