#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <expected>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// The calls of group commit to the store's file system. Paths are relative to the store, and an
/// `int` result is an errno or 0. Any thread may use it. All but the first two functions may wait
/// for the disk.
class store_files {
 public:
  struct entry {
    std::string path;
    bool is_directory = false;
  };

  explicit store_files(const std::filesystem::path& store);

  [[nodiscard]] std::string full_path(std::string_view path) const;
  /// `path`: as the engine names a file. returns: nothing if it is not in the store.
  [[nodiscard]] std::optional<std::string> relative_path(const std::filesystem::path& path) const;

  /// returns: no descriptor after a failure, which errno explains.
  [[nodiscard]] owned_descriptor open_for_reading(std::string_view path) const;
  [[nodiscard]] bool exists(std::string_view path) const;
  /// returns: an empty text after a failure.
  [[nodiscard]] std::string content(std::string_view path) const;
  [[nodiscard]] std::expected<std::vector<entry>, int> list(std::string_view directory) const;

  /// Syncs a file or a directory. `kept`: its descriptor, which this opens if necessary.
  [[nodiscard]] int sync(std::string_view path, owned_descriptor& kept);
  /// Writes a file's content over itself. After a failed sync, Linux keeps the lost pages in its
  /// cache as clean ones, and only this makes the next sync write them.
  void rewrite(std::string_view path) const;
  /// Syncs the whole file system. Linux reports an error of any file to only one caller, so after
  /// the first error this always fails, and the caller has to sync the files one by one.
  [[nodiscard]] int sync_all();

 private:
  const std::string root_;       ///< absolute, with a final slash
  const std::string real_root_;  ///< the same without symbolic links
  const owned_descriptor directory_;
  std::mutex sync_all_mutex_;  ///< guards the next member
  int sync_all_error_ = 0;
};

/// requires: a path of store_files, and a name without a slash.
[[nodiscard]] inline std::string path_in(std::string_view directory, std::string_view name) {
  return std::string(directory).append(directory.empty() ? "" : "/").append(name);
}

}  // namespace wirebird::agent
