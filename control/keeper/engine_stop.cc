#include "control/keeper/engine_stop.hh"

#include "control/keeper/engine_process.hh"
#include "control/keeper/process_activity.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr duration stop_stall_max = std::chrono::seconds(20);
/// A stalled engine keeps the rest of that time to follow its signal.
constexpr duration queue_stall_max = std::chrono::seconds(10);
/// Without a list of the queues, steady publishers look like a backlog that never ends.
constexpr duration unlisted_queue_time_max = std::chrono::seconds(3);
/// As long as the unit allows for a start. Something other than the stop could keep writing.
constexpr duration exit_time_max = std::chrono::minutes(15);
constexpr duration queue_look_pause_min = std::chrono::milliseconds(50);
constexpr duration stop_report_interval = std::chrono::seconds(1);
/// The end of a consumer writes about 350 bytes. The PINGs of a deadlocked engine stay below this.
constexpr std::uint64_t stop_progress_bytes = std::uint64_t{16} * 1024;

bool lists_queues(const config::engine_version& version) noexcept {
  return version >= config::engine_version{2, 10, 26};
}

std::uint64_t bytes_written_by_engine(const engine_process& process) {
  std::uint64_t bytes = 0;
  for (const pid_t each : process.pids()) bytes += bytes_written_by(each).value_or(0);
  return bytes;
}

}  // namespace

engine_stop::engine_stop(std::optional<engine_access> ready, const config::engine_version& version,
                         reporter report, instant now)
    : access_(std::move(ready)),
      queues_(lists_queues(version)),
      report_(report),
      signal_by_(lists_queues(version) ? never : now + unlisted_queue_time_max),
      next_time_(now),
      progressed_at_(now),
      reported_at_(now) {}

void engine_stop::advance(const engine_process& process) {
  if (kill_by_ == never) {
    if (!await_queues()) return;
    written_bytes_ = bytes_written_by_engine(process);
    process.signal(SIGINT);
    kill_by_ = worker::read_clock() + exit_time_max;
  }
  await_exit(process, worker::read_clock());
}

bool engine_stop::await_queues() {
  if (!access_) return true;
  const instant began = worker::read_clock();
  const stream_queues::state found = queues_.look(*access_);
  const instant now = worker::read_clock();
  if (found != stream_queues::state::stalled) on_progress(now);
  if (found == stream_queues::state::finished || now >= signal_by_) return true;
  // A list of many streams must take only a small part of the engine's time.
  next_time_ = now + std::clamp(10 * (now - began), queue_look_pause_min, stop_report_interval);
  if (now - progressed_at_ < queue_stall_max) return false;
  report_(keeper_report::warning,
          "The storage engine stores nothing, and is stopped: unacknowledged messages may be lost");
  return true;
}

void engine_stop::await_exit(const engine_process& process, instant now) {
  if (const std::uint64_t written = bytes_written_by_engine(process);
      written >= written_bytes_ + stop_progress_bytes) {
    written_bytes_ = written;
    on_progress(now);
  }
  next_time_ = std::min(now + stop_report_interval, progressed_at_ + stop_stall_max);
  if (now < std::min(kill_by_, progressed_at_ + stop_stall_max)) return;
  next_time_ = never;
  report_(keeper_report::error, "The storage engine does not end, and is killed");
  process.signal(SIGKILL);
}

void engine_stop::on_progress(instant now) {
  progressed_at_ = now;
  if (now - reported_at_ < stop_report_interval) return;
  reported_at_ = now;
  report_(keeper_report::stopping, {});
}

}  // namespace wirebird::agent
