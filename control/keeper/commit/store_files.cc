#include "control/keeper/commit/store_files.hh"

#include "control/os/descriptor.hh"

#include <cerrno>
#include <memory>
#include <system_error>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

std::string normal_absolute(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored).lexically_normal();
}

std::string real_directory(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::canonical(path, ignored).string() + '/';
}

}  // namespace

store_files::store_files(const std::filesystem::path& store)
    : root_(normal_absolute(store) + '/'),
      real_root_(real_directory(store)),
      directory_(open_for_reading({})) {}

std::string store_files::full_path(std::string_view path) const {
  return root_ + std::string(path);
}

std::optional<std::string> store_files::relative_path(const std::filesystem::path& path) const {
  const std::string whole = normal_absolute(path);
  for (const std::string* const each : {&root_, &real_root_})
    if (whole.starts_with(*each)) return whole.substr(each->size());
  return std::nullopt;
}

// An update of the access time would wait for the journal. Only the owner may turn it off.
owned_descriptor store_files::open_for_reading(std::string_view path) const {
  constexpr int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
  const std::string whole = full_path(path);
  owned_descriptor file(open(whole.c_str(), flags | O_NOATIME));
  if (!file && errno == EPERM) file.reset(open(whole.c_str(), flags));
  return file;
}

bool store_files::exists(std::string_view path) const {
  return faccessat(AT_FDCWD, full_path(path).c_str(), F_OK, AT_EACCESS) == 0;
}

std::string store_files::content(std::string_view path) const {
  const owned_descriptor file = open_for_reading(path);
  return file ? whole_content(file) : std::string();
}

std::expected<std::vector<store_files::entry>, int> store_files::list(
    std::string_view directory) const {
  owned_descriptor opened = open_for_reading(directory);
  const auto close_listing = [](DIR* each) { closedir(each); };
  const std::unique_ptr<DIR, decltype(close_listing)> listing(opened ? fdopendir(opened.get())
                                                                     : nullptr);
  if (listing == nullptr) return std::unexpected(errno);
  const int descriptor = opened.release();
  std::vector<entry> all;
  for (;;) {
    errno = 0;
    const dirent* const next = readdir(listing.get());
    if (next == nullptr && errno != 0) return std::unexpected(errno);
    if (next == nullptr) return all;
    const std::string_view name = next->d_name;
    if (name == "." || name == "..") continue;
    struct stat target{};
    const bool is_directory =
        next->d_type == DT_DIR ||
        ((next->d_type == DT_UNKNOWN || next->d_type == DT_LNK) &&
         fstatat(descriptor, next->d_name, &target, 0) == 0 && S_ISDIR(target.st_mode));
    all.push_back({path_in(directory, name), is_directory});
  }
}

int store_files::sync(std::string_view path, owned_descriptor& kept) {
  if (!kept) kept = open_for_reading(path);
  if (!kept) return errno == ENOENT || errno == EIO ? errno : sync_all();
  // Some network file systems cannot sync a directory, and need not.
  return fdatasync(kept.get()) == 0 || errno == EINVAL ? 0 : errno;
}

void store_files::rewrite(std::string_view path) const {
  const owned_descriptor file(open(full_path(path).c_str(), O_RDWR | O_CLOEXEC));
  if (!file) return;
  fdatasync(file.get());  // takes an earlier error, which would fail the next sync
  static_cast<void>(write_fully(file.get(), whole_content(file)));
}

int store_files::sync_all() {
  const std::scoped_lock guard(sync_all_mutex_);
  if (sync_all_error_ == 0 && syncfs(directory_.get()) != 0) sync_all_error_ = errno;
  return sync_all_error_;
}

}  // namespace wirebird::agent
