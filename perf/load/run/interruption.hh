// Reacts to Ctrl-C and SIGTERM on a thread of its own, so that a run which waits for a silent
// server does not delay the reaction.
#pragma once

#include <atomic>
#include <csignal>
#include <functional>
#include <thread>
#include <utility>

#include <pthread.h>

namespace wirebird::load {

class interruption_watch {
 public:
  /// requires: the process has no other thread yet. The signals stay blocked afterwards.
  /// `takes_hang_up`: also for SIGHUP, unless that is ignored, as under nohup.
  interruption_watch(std::function<void()> on_signal, bool takes_hang_up) {
    sigemptyset(&signals_);
    sigaddset(&signals_, SIGINT);
    sigaddset(&signals_, SIGTERM);
    struct sigaction hang_up {};
    sigaction(SIGHUP, nullptr, &hang_up);
    if (takes_hang_up && hang_up.sa_handler != SIG_IGN) sigaddset(&signals_, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
    thread_ = std::thread([this, react = std::move(on_signal)] {
      int number = 0;
      sigwait(&signals_, &number);
      if (!is_ending_) react();
    });
  }
  interruption_watch(const interruption_watch&) = delete;
  interruption_watch& operator=(const interruption_watch&) = delete;
  ~interruption_watch() {
    is_ending_ = true;
    pthread_kill(thread_.native_handle(), SIGINT);
    thread_.join();
  }

 private:
  sigset_t signals_{};
  std::atomic<bool> is_ending_{false};
  std::thread thread_;
};

}  // namespace wirebird::load
