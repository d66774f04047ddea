#pragma once

#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "control/server/workers/worker_pool.hh"

#include <string>
#include <utility>

namespace wirebird::agent {

/// Writes to the debug log which resources the workers use, and their counters. Main thread.
class resource_log {
 public:
  resource_log(log& sink, worker_pool& workers) : log_(sink), workers_(workers) {}

  void on_busy() noexcept { quiet_turns_ = -1; }
  /// Logs the resources in use from the second quiet turn in a row on, if they have changed.
  void on_turn() {
    if (++quiet_turns_ == 0) return;
    std::string text = workers_.in_use().text("In use", true);
    if (quiet_turns_ == 1) {
      last_.clear();
    } else if (text != last_) {
      log_.about_client(log_level::debug, text);  // each client that comes or goes changes it
      last_ = std::move(text);
    }
  }
  /// requires: the workers have stopped.
  void on_end(const transport& connections) {
    log_.debug(workers_.counters().text("Counters", false));
    if (const std::string losses = connections.losses(); !losses.empty()) log_.debug(losses);
    // A session remains, with its timer and its output, if its peer takes no last bytes. Without a
    // session, a resource that is still in use has leaked, which is a bug.
    const counter_sums left = workers_.leftovers();
    const std::uint64_t held =
        left.sum_of("frames") + left.sum_of("chunks") + left.sum_of("timers");
    if (held > 0 && left.sum_of("sessions") == 0)
      log_.warning(left.text("Leftovers", true));
    else
      log_.debug(left.text("Leftovers", true));
  }

 private:
  log& log_;
  worker_pool& workers_;
  std::string last_;
  std::int64_t quiet_turns_ = 0;
};

}  // namespace wirebird::agent
