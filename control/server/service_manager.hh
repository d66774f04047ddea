#pragma once

#include "dataplane/base/time.hh"

#include <string>

namespace wirebird::agent {

class worker_pool;

/// Reports the server's state to systemd (sd_notify(3)). Without NOTIFY_SOCKET it does nothing.
class service_manager {
 public:
  service_manager() noexcept;

  /// The server accepts clients at `address`.
  void on_ready(const std::string& address);
  void on_reload_begin(instant now) const;
  /// `error` is empty if the reload has succeeded.
  void on_reload_end(const std::string& error) const;
  /// Extends the manager's stop timeout, so that it outlasts a lame duck mode of this length.
  void on_lame_duck(duration length);
  /// Extends the stop timeout, and ends the watchdog, because the engine's stop makes progress.
  void on_engine_stop() const;

  /// Feeds the watchdog if all workers have responded since the last time. returns: the next time.
  [[nodiscard]] instant feed_watchdog(worker_pool&, instant now);

 private:
  std::string status_;  ///< empty before the server is ready and in lame duck mode
  bool is_stopping_ = false;
  duration watchdog_interval_{};  ///< zero: no watchdog
  instant next_watchdog_turn_{};
};

}  // namespace wirebird::agent
