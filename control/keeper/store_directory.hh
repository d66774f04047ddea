#pragma once

#include "control/os/descriptor.hh"

#include <filesystem>
#include <string>

#include <sys/types.h>

namespace wirebird::agent {

struct store_owner {
  uid_t uid = 0;
  gid_t gid = 0;
};

struct store_directory {
  owned_descriptor place;  ///< opened with O_PATH
  store_owner owner;
  std::string error;  ///< not empty: why there is no directory
  std::string warning;
};

/// Finds the directory at this absolute path, and creates what is missing of it. New directories
/// belong to the owner of their parent, or to `usual` if that is root. They stay root's if it
/// lacks the capabilities to give them away. `is_default`: the operator has not chosen the path, so
/// root creates nothing in a directory of a user other than `usual`.
///
/// The engine runs as the owner of the result. So root follows a symbolic link of another user only
/// into that user's own directories: otherwise the user could choose the engine's identity.
[[nodiscard]] store_directory reach_store(const std::filesystem::path& store, store_owner usual,
                                          bool is_default);

[[nodiscard]] std::string name_of_user(uid_t);

}  // namespace wirebird::agent
