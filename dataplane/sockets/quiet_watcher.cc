#include "dataplane/sockets/quiet_watcher.hh"

#include <poll.h>
#include <pthread.h>

namespace wirebird::sockets {

quiet_watcher::quiet_watcher(poller& events) : events_(events), thread_([this] { run(); }) {}

quiet_watcher::~quiet_watcher() {
  state_.store(stopping);
  state_.notify_one();
  events_.wake();
  thread_.join();
}

void quiet_watcher::watch() noexcept {
  if (state_.exchange(watching) == idle) state_.notify_one();
}

void quiet_watcher::run() noexcept {
  pthread_setname_np(pthread_self(), "socket watcher");
  for (std::uint32_t expected = watching; expected != stopping;) {
    state_.wait(idle);
    // After a signal or an error, the worker polls once in vain and calls watch() again.
    pollfd watched{.fd = events_.descriptor(), .events = POLLIN, .revents = 0};
    ::poll(&watched, 1, -1);
    state_.compare_exchange_strong(expected, idle);
  }
}

}  // namespace wirebird::sockets
