#include "control/server/service_manager.hh"

#include "control/server/workers/worker_pool.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <systemd/sd-daemon.h>

namespace wirebird::agent {

namespace {

/// Several turns fit into the watchdog's timeout, so a worker may be late for one of them.
constexpr int watchdog_turns_per_timeout = 4;
/// Time for the shutdown that follows lame duck mode.
constexpr duration shutdown_allowance = std::chrono::seconds(30);

void notify_manager(const std::string& state) noexcept {
  sd_notify(0, state.c_str());
}

std::string in_microseconds(duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

}  // namespace

service_manager::service_manager() noexcept {
  std::uint64_t timeout_us = 0;
  if (sd_watchdog_enabled(0, &timeout_us) <= 0) return;
  using std::chrono::microseconds;
  const auto interval =
      microseconds(static_cast<microseconds::rep>(timeout_us / watchdog_turns_per_timeout));
  watchdog_interval_ =
      std::clamp<microseconds>(interval, std::chrono::milliseconds(1), std::chrono::minutes(1));
}

void service_manager::on_ready(const std::string& address) {
  if (is_stopping_) return;
  status_ = "Serving clients on " + address;
  notify_manager("READY=1\nSTATUS=" + status_);
}

void service_manager::on_reload_begin(instant now) const {
  if (status_.empty()) return;
  notify_manager("RELOADING=1\nMONOTONIC_USEC=" + in_microseconds(now.time_since_epoch()));
}

void service_manager::on_reload_end(const std::string& error) const {
  if (status_.empty()) return;
  // The error can quote the configuration file, and every local user can read the status.
  notify_manager("READY=1\nSTATUS=" + status_ +
                 (error.empty() ? "" : "; the last reload failed, see the log"));
}

void service_manager::on_lame_duck(duration length) {
  is_stopping_ = true;
  status_.clear();
  notify_manager(
      "STOPPING=1\nSTATUS=In lame duck mode\nEXTEND_TIMEOUT_USEC=" +
      in_microseconds(std::min(length, duration::max() - shutdown_allowance) + shutdown_allowance));
}

void service_manager::on_engine_stop() const {
  notify_manager("STOPPING=1\nSTATUS=Waiting for the storage engine\nEXTEND_TIMEOUT_USEC=" +
                 in_microseconds(2 * shutdown_allowance));
}

instant service_manager::feed_watchdog(worker_pool& workers, instant now) {
  if (watchdog_interval_ == duration::zero()) return never;
  if (now < next_watchdog_turn_) return next_watchdog_turn_;
  // A snapshot may be on its way to the workers, so the probe is repeated soon.
  if (!workers.probe()) return now + watchdog_interval_ / watchdog_turns_per_timeout;
  notify_manager("WATCHDOG=1");
  return next_watchdog_turn_ = now + watchdog_interval_;
}

}  // namespace wirebird::agent
