#include "control/server/log/log_file.hh"

#include "control/server/process/files.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <string_view>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr mode_t may_group_read = 0660;

std::string backup_name(const std::string& path, std::chrono::system_clock::time_point at) {
  const auto since_epoch =
      std::chrono::duration_cast<std::chrono::nanoseconds>(at.time_since_epoch()).count();
  std::array<char, 16> fraction{};
  std::snprintf(fraction.data(), fraction.size(), ".%09lld",
                static_cast<long long>(since_epoch % 1'000'000'000));
  return path + local_time(at, ".%Y.%m.%d.%H.%M.%S") + fraction.data();
}

}  // namespace

file_target::file_target(log_file_settings settings, int file)
    : settings_(std::move(settings)), file_(file) {
  struct stat now {};
  if (::fstat(file_.get(), &now) != 0) return;
  has_name_ = S_ISREG(now.st_mode) && now.st_nlink > 0;
  size_ = static_cast<std::uint64_t>(now.st_size);
}

int file_target::write(const log_record& record) {
  struct stat now {};
  if (has_name_ && ::fstat(file_.get(), &now) == 0 && now.st_nlink == 0)
    if (const int error = begin_anew(); error != 0) return error;
  if (const int error = append(record); error != 0) return error;
  if (has_name_ && settings_.size_limit != 0 && size_ > settings_.size_limit) rotate(record);
  return 0;
}

int file_target::append(const log_record& record) {
  std::string line = line_of(record);
  const std::size_t size = line.size();
  const int error = lines_.write(file_.get(), std::move(line));
  if (error == 0) size_ += size;
  return error;
}

// We have no file of this name yet, so a link here would be a trap.
int file_target::begin_anew() {
  const int fresh =
      ::open(settings_.path.c_str(),
             O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, may_group_read);
  if (fresh < 0) return errno;
  file_.reset(fresh);
  size_ = 0;
  lines_ = {};
  return 0;
}

void file_target::rotate(const log_record& last) {
  const std::string backup = backup_name(settings_.path, last.at);
  const bool is_moved = ::rename(settings_.path.c_str(), backup.c_str()) == 0;
  if ((!is_moved && errno != ENOENT) || begin_anew() != 0) return;
  log_record notice = last;
  notice.level = log_level::info;
  notice.source = "wirebird";
  notice.connection.clear();
  notice.text = "Rotated log, backup saved as \"" + backup + "\"";
  if (is_moved) static_cast<void>(append(notice));
  if (settings_.files_max != 0) remove_oldest(notice);
}

void file_target::remove_oldest(log_record& notice) {
  const std::filesystem::path path(settings_.path);
  const std::filesystem::path folder = path.has_parent_path() ? path.parent_path() : ".";
  std::vector<std::string> backups;
  std::error_code unreadable;
  for (std::filesystem::directory_iterator at(folder, unreadable), end; !unreadable && at != end;
       at.increment(unreadable))
    if (std::string name = at->path().filename(); is_backup_of(path.filename().string(), name))
      backups.push_back(std::move(name));
  std::ranges::sort(backups);  // oldest first
  for (std::size_t i = 0; backups.size() - i >= settings_.files_max; ++i) {
    if (::unlink((folder / backups[i]).c_str()) != 0) return;
    notice.text = "Purged log file \"" + backups[i] + "\"";
    static_cast<void>(append(notice));
  }
}

result<std::unique_ptr<log_target>> open_log_file(const log_file_settings& settings) {
  const std::string& path = settings.path;
  const int file =
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, may_group_read);
  if (file >= 0) return std::make_unique<file_target>(settings, file);
  const int cause = errno;
  std::string error = "error opening file: open " + path + ": " + cause_of(cause);
  if (cause == EROFS || cause == EACCES)
    error +=
        ": check the permissions of the file and its directories, and the service's "
        "ReadWritePaths";
  return std::unexpected(std::move(error));
}

bool is_backup_of(std::string_view file, std::string_view name) noexcept {
  if (!name.starts_with(file)) return false;
  name.remove_prefix(file.size());
  constexpr std::string_view pattern = ".0000.00.00.00.00.00.000000000";
  return std::ranges::equal(name, pattern, [](char one, char like) {
    return like == '0' ? one >= '0' && one <= '9' : one == like;
  });
}

}  // namespace wirebird::agent
