#include "control/keeper/disk_monitor.hh"

#include "control/keeper/store_format.hh"

#include <chrono>
#include <system_error>

namespace wirebird::agent {

namespace {

/// The result of a probe that takes longer than the wait is collected after the interval.
constexpr duration disk_probe_interval = std::chrono::milliseconds(50);
constexpr duration disk_probe_wait_max = std::chrono::milliseconds(20);
constexpr duration disk_response_time_max = std::chrono::seconds(4);

}  // namespace

bool disk_monitor::advance(int directory, bool has_lacked_space, instant now) {
  next_time_ = now + disk_probe_interval;
  if (!probe_.valid()) start_probe(directory, has_lacked_space, now);
  if (!probe_.valid()) return false;
  if (probe_.wait_for(disk_probe_wait_max) != std::future_status::ready) {
    if (now - probe_began_ >= disk_response_time_max && !std::exchange(is_unresponsive_, true))
      report_(keeper_report::error, "The file system of " + store_.string() + " does not answer");
    return false;
  }
  thread_.join();
  if (std::exchange(is_unresponsive_, false))
    report_(keeper_report::info, "The file system of " + store_.string() + " answers again");
  const disk_space::finding found = probe_.get();
  next_time_ = now + found.next_look;
  if (std::exchange(is_full_, found.is_full) != found.is_full)
    report_(keeper_report::disk, is_full_ ? "full" : "free");
  // An engine that is restarted too early cannot start, and then serves no consumers either.
  return has_lacked_space && (found.can_make_room || (follows_failed_write_ && !is_full_));
}

void disk_monitor::make_room() {
  if (!is_full_ || is_unresponsive_) return;
  if (probe_.valid()) probe_.wait();
  space_->free_ballast();
}

void disk_monitor::start_probe(int directory, bool has_lacked_space, instant now) {
  // The thread may outlive this object, so it gets copies.
  std::packaged_task<disk_space::finding()> probe(
      [directory, store = store_, release = unrecorded_, space = space_, has_lacked_space] {
        if (release) record_release(store, *release);
        return space->look(directory, has_lacked_space);
      });
  std::future<disk_space::finding> outcome = probe.get_future();
  try {
    thread_ = std::thread(std::move(probe));
  } catch (const std::system_error&) {
    return;  // the limit of tasks is reached; the next interval tries again
  }
  probe_ = std::move(outcome);
  probe_began_ = now;
  follows_failed_write_ = has_lacked_space;
  unrecorded_.reset();
}

}  // namespace wirebird::agent
