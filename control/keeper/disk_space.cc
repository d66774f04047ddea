#include "control/keeper/disk_space.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <utility>

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr std::uint64_t disk_reserve_max = std::uint64_t{16} << 20;
/// A purge and a start of the engine need fewer new files.
constexpr std::size_t spare_files = 16;
/// The engine stores no more than about this.
constexpr std::uint64_t stored_bytes_per_ms_max = 1'000'000;
constexpr std::uint64_t disk_look_ms_min = 20;
constexpr std::uint64_t disk_look_ms_max = 500;
/// A disk whose free space stays the same for so long has no writer left.
constexpr duration settling_time = std::chrono::milliseconds(100);

void free_spare_files(std::vector<owned_descriptor>& files) noexcept {
  // A spare keeper may have inherited the descriptors.
  for (const owned_descriptor& each : files)
    if (ftruncate(each.get(), 0) != 0) break;
  files.clear();
}

/// Fills an empty list with unnamed files of so many bytes in all, or leaves it empty.
/// returns: false if the disk is too full for them.
bool take_spare_files(int directory, std::uint64_t bytes, std::vector<owned_descriptor>& files) {
  const auto size = static_cast<off_t>(std::max<std::uint64_t>(bytes / spare_files, 1));
  while (files.size() < spare_files) {
    files.emplace_back(openat(directory, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
    if (files.back() && fallocate(files.back().get(), 0, 0, size) == 0) continue;
    const bool is_full = errno == ENOSPC;
    free_spare_files(files);
    return !is_full;
  }
  return true;
}

/// A file system with free blocks may still be out of space for metadata.
bool takes_new_files(int directory) {
  std::vector<owned_descriptor> files;
  return take_spare_files(directory, 0, files);
}

}  // namespace

disk_space::finding disk_space::look(int directory, bool has_lacked_space) {
  const bool was_full = free_bytes_.has_value();
  const duration usual_pause = std::chrono::milliseconds(disk_look_ms_max);
  struct statvfs disk{};
  if (fstatvfs(directory, &disk) != 0) return {was_full, false, usual_pause};
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  const auto reserve =
      std::min<std::uint64_t>(disk_reserve_max, disk.f_blocks * disk.f_frsize / 20);
  // A full disk stays so until it has a further reserve, and room for the ballast.
  const bool is_whole = !first_part_.empty() && !last_part_.empty();
  const std::uint64_t needed = reserve * (1U + (was_full ? 1U : 0U) + (is_whole ? 0U : 1U));
  const bool is_suspect = was_full || has_lacked_space;
  // File systems that take no ballast may report any number of inodes.
  const bool lacks_inodes =
      (is_suspect || is_whole) && disk.f_files > 0 &&
      disk.f_favail < 3 * spare_files - first_part_.size() - last_part_.size();
  if (free >= needed && !lacks_inodes && take_ballast(directory, reserve) &&
      (!is_suspect || takes_new_files(directory))) {
    free_bytes_.reset();
    const std::uint64_t ms_left = (free - needed) / stored_bytes_per_ms_max;
    return {false, false,
            std::chrono::milliseconds(std::clamp(ms_left, disk_look_ms_min, disk_look_ms_max))};
  }
  const bool has_settled = std::exchange(free_bytes_, free) == free;
  if (has_settled && (free < reserve / 4 || lacks_inodes)) free_spare_files(first_part_);
  return {true, !last_part_.empty(), last_part_.empty() ? usual_pause : settling_time};
}

bool disk_space::take_ballast(int directory, std::uint64_t reserve) {
  return take_spare_files(directory, reserve - reserve / 4, last_part_) &&
         take_spare_files(directory, reserve / 4, first_part_);
}

void disk_space::free_ballast() noexcept {
  if (!free_bytes_) return;
  free_spare_files(first_part_);
  free_spare_files(last_part_);
}

}  // namespace wirebird::agent
