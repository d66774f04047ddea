#pragma once

#include "control/daemon/monitor/http/http_server.hh"

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

namespace wirebird::control {

/// Limits the number of HTTP responses that are prepared at once, because each of them holds a
/// snapshot and then a body. Further requests wait in order, at most one for each connection.
/// Only the event loop uses this class.
class render_queue {
 public:
  /// Prepares a response and passes it on exactly once, in a later turn of the event loop.
  using task = std::function<void(http_server::respond)>;

  void submit(task prepare, http_server::respond respond) {
    waiting_.emplace_back(std::move(prepare), std::move(respond));
    if (running_ < running_max) start_next();
  }

  /// Starts all waiting requests, regardless of the limit.
  void start_all() {
    while (!waiting_.empty()) start_next();
  }

 private:
  /// This is far more than the number of threads, so that requests can still share a snapshot.
  static constexpr std::size_t running_max = 64;

  void start_next() {
    if (waiting_.empty()) return;
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    ++running_;
    next.first([this, respond = std::move(next.second)](page response) {
      --running_;
      respond(std::move(response));
      if (running_ < running_max) start_next();
    });
  }

  std::deque<std::pair<task, http_server::respond>> waiting_;
  std::size_t running_ = 0;
};

}  // namespace wirebird::control
