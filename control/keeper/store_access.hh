#pragma once

#include "control/os/descriptor.hh"

#include <filesystem>
#include <string>

namespace wirebird::agent {

/// The directory below `store_dir` that holds the streams.
[[nodiscard]] inline std::filesystem::path store_path(const std::string& store_dir) {
  return std::filesystem::path(store_dir) / "jetstream";
}

struct store_access {
  owned_descriptor lock;  ///< exclusive, for as long as some process has this descriptor
  /// wirebird changes to a `user` that could not start another keeper as the store's owner.
  bool needs_spare = false;
  std::string warning;
  std::string error;  ///< not empty: the store must not be opened
};

/// Creates the store if it is missing, turns this process into the store's owner without any
/// privileges, and locks the store. `user`: the owner of a new store if root creates it; may be
/// empty.
[[nodiscard]] store_access take_store(const std::string& store_dir, const std::string& user);

/// Whether the store's file system has less than 16 MiB free, or a twentieth of a small one. It
/// stays full until it has twice as much.
[[nodiscard]] bool is_disk_full(const store_access&, bool was_full) noexcept;

/// Whether a trial with a few unnamed files fails for lack of space. A file system with free blocks
/// may still be out of inodes or of space for metadata.
[[nodiscard]] bool refuses_new_files(const store_access&) noexcept;

}  // namespace wirebird::agent
