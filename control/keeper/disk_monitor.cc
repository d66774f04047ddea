#include "control/keeper/disk_monitor.hh"

#include "control/keeper/store_format.hh"
#include "control/os/descriptor.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <system_error>

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr duration disk_probe_interval = std::chrono::milliseconds(500);
/// The result of a slower probe is collected in a later interval.
constexpr duration disk_probe_wait_max = std::chrono::milliseconds(20);
constexpr duration disk_response_time_max = std::chrono::seconds(4);

/// Whether the file system has less than 16 MiB free, or a twentieth of a small one. It stays full
/// until it has twice as much.
bool is_disk_full(int directory, bool was_full) noexcept {
  constexpr std::uint64_t reserve_max = std::uint64_t{16} << 20;
  struct statvfs disk {};
  if (fstatvfs(directory, &disk) != 0) return was_full;
  const auto reserve = std::min<std::uint64_t>(reserve_max, disk.f_blocks * disk.f_frsize / 20);
  return disk.f_bavail * disk.f_frsize < (was_full ? 2 * reserve : reserve);
}

/// Whether a trial with a few unnamed files fails for lack of space. A file system with free blocks
/// may still be out of inodes or of space for metadata.
bool refuses_new_files(int directory) noexcept {
  std::array<owned_descriptor, 16> files;
  for (owned_descriptor& each : files) {
    const int descriptor = openat(directory, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (descriptor < 0) return errno == ENOSPC;
    each = owned_descriptor(descriptor);
    if (write(descriptor, "x", 1) < 0) return errno == ENOSPC;
  }
  return false;
}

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
  if (const bool is_full = probe_.get(); std::exchange(is_full_, is_full) != is_full)
    report_(keeper_report::disk, is_full ? "full" : "free");
  return has_lacked_space && follows_failed_write_ && !is_full_;
}

void disk_monitor::start_probe(int directory, bool has_lacked_space, instant now) {
  // The thread may outlive this object, so it gets copies.
  std::packaged_task<bool()> probe(
      [directory, store = store_, release = unrecorded_, was_full = is_full_, has_lacked_space] {
        if (release) record_release(store, *release);
        // An engine that is restarted too early cannot start, and then serves no consumers either.
        return is_disk_full(directory, was_full) ||
               ((was_full || has_lacked_space) && refuses_new_files(directory));
      });
  std::future<bool> outcome = probe.get_future();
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
