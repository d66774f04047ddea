#pragma once

#include <csignal>
#include <initializer_list>

#include <pthread.h>

namespace wirebird::port {

/// Threads inherit the mask of their maker: one that starts while this object exists
/// is never chosen to handle a signal. Faults stay deliverable: DPDK probes memory with SIGBUS.
class signals_blocked {
 public:
  signals_blocked() noexcept {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int fault : {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGTRAP, SIGABRT})
      sigdelset(&blocked, fault);
    sigdelset(&blocked, SIGURG);  // by which the server makes a thread drop its capabilities
    pthread_sigmask(SIG_SETMASK, &blocked, &before_);
  }
  ~signals_blocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  signals_blocked(const signals_blocked&) = delete;
  signals_blocked& operator=(const signals_blocked&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace wirebird::port
