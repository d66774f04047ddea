#pragma once

#include "control/keeper/store_directory.hh"
#include "control/os/descriptor.hh"

#include <filesystem>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The directory below `store_dir` that holds the streams.
[[nodiscard]] inline std::filesystem::path store_path(const std::string& store_dir) {
  return std::filesystem::path(store_dir) / "jetstream";
}

/// `user`: the option, which wirebird has already checked; empty for the present user.
[[nodiscard]] store_owner user_named(const std::string& user);

struct store_access {
  owned_descriptor lock;  ///< exclusive, for as long as some process has this descriptor
  /// wirebird changes to a `user` that could not start another keeper as the store's owner.
  bool needs_spare = false;
  std::vector<std::string> warnings;
  std::string error;  ///< not empty: the store must not be opened
};

/// Creates the store if it is missing, locks it, and turns this process into the store's owner
/// without privileges. A process that stays root keeps one capability if the store needs that.
/// `user`: the owner of a new store if root creates it; may be empty.
[[nodiscard]] store_access take_store(const std::string& store_dir, const std::string& user);

}  // namespace wirebird::agent
