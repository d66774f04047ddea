#pragma once

#include "control/keeper/store_directory.hh"

#include <optional>

namespace wirebird::agent {

/// The user, groups and capabilities with which the keeper and the storage engine run.
struct engine_identity {
  store_owner user;
  bool keeps_groups = false;             ///< otherwise root takes those of the user database
  std::optional<unsigned> capability{};  ///< the only one that stays; see capabilities(7)
};

/// Gives this process that identity for good. Only root changes its user and its groups. returns:
/// false, with errno, if the process lacks the rights; it may then have lost some of them.
/// requires: the process has one thread.
[[nodiscard]] bool assume_identity(const engine_identity&);

/// Whether this process is root and has the capabilities to become another user.
[[nodiscard]] bool may_change_user();

/// During its lifetime, root accesses files as that user, if it has the capabilities to do so. It
/// serves a root without CAP_DAC_OVERRIDE or CAP_CHOWN in the directories of other users.
class file_access_as {
 public:
  explicit file_access_as(store_owner) noexcept;
  ~file_access_as();
  file_access_as(const file_access_as&) = delete;
  file_access_as& operator=(const file_access_as&) = delete;
};

}  // namespace wirebird::agent
