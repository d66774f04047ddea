#include "control/keeper/store_directory.hh"

#include "control/keeper/engine_identity.hh"

#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>

namespace wirebird::agent {

namespace {

/// Resolves a path one name at a time, through descriptors, so that no name can be replaced between
/// its check and its use. Each step returns why it failed, or an empty text.
class store_walk {
 public:
  store_walk(store_owner usual, bool is_default) noexcept
      : usual_(usual), is_default_(is_default) {}

  store_directory reach(const std::filesystem::path& store) {
    std::string error = follow(store, true);
    if (error.empty()) error = check_links();
    return {std::move(here_), owner_, std::move(error), std::move(warning_)};
  }

 private:
  /// As many as the kernel follows.
  static constexpr int links_max = 40;

  std::string follow(const std::filesystem::path& names, bool may_create) {
    for (const std::filesystem::path& name : names)
      if (std::string error = name.empty() ? "" : enter(name, may_create); !error.empty())
        return error;
    return "";
  }

  std::string enter(const std::filesystem::path& name, bool may_create) {
    owned_descriptor next = open_entry(name);
    bool is_new = false;
    if (!next && errno == ENOENT && may_create) {
      if (std::string error = check_links(); !error.empty()) return error;
      if (is_default_ && geteuid() == 0 && owner_.uid != 0 && owner_.uid != usual_.uid)
        return "its directory belongs to " + name_of_user(owner_.uid) +
               ", who may not be trusted: name it in store_dir to use it";
      is_new = create_directory(name);
      if (is_new || errno == EEXIST) next = open_entry(name);
    }
    struct stat found {};
    if (!next || fstat(next.get(), &found) != 0) return std::strerror(errno);
    if (S_ISLNK(found.st_mode)) return follow_link(next, name, found.st_uid);
    if (!S_ISDIR(found.st_mode)) return std::strerror(ENOTDIR);
    const store_owner heir = owner_.uid != 0 ? owner_ : usual_;
    owner_ = {found.st_uid, found.st_gid};
    here_ = std::move(next);
    if (is_new && geteuid() == 0 && heir.uid != 0 && owner_.uid != heir.uid) give_to(heir);
    return "";
  }

  [[nodiscard]] owned_descriptor open_entry(const std::filesystem::path& name) const {
    constexpr int flags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
    const int opened = openat(here_.get(), name.c_str(), flags);
    if (opened >= 0 || errno != EACCES) return owned_descriptor(opened);
    const file_access_as owner(owner_);
    return owned_descriptor(openat(here_.get(), name.c_str(), flags));
  }

  /// The owner of the parent tries first, which needs neither CAP_CHOWN nor CAP_DAC_OVERRIDE.
  [[nodiscard]] bool create_directory(const std::filesystem::path& name) const {
    const auto create = [&] {
      return mkdirat(here_.get(), name.c_str(), S_IRWXU | S_IRGRP | S_IXGRP) == 0;
    };
    if (owner_.uid != 0)
      if (const file_access_as owner(owner_); create()) return true;
    return create();
  }

  /// Changes the owner of the new directory `here_`, if the engine can then run as that user.
  void give_to(store_owner heir) {
    if (may_change_user() && fchownat(here_.get(), "", heir.uid, heir.gid, AT_EMPTY_PATH) == 0)
      owner_ = heir;
    else
      warning_ = "the new store belongs to " + name_of_user(owner_.uid) +
                 ", because Wirebird lacks the capabilities to give it to " +
                 name_of_user(heir.uid);
  }

  /// A missing target is not created: it may be a volume that is not mounted.
  std::string follow_link(const owned_descriptor& link, const std::string& name, uid_t owner) {
    if (++links_ > links_max) return std::strerror(ELOOP);
    std::array<char, PATH_MAX> target{};
    if (readlinkat(link.get(), "", target.data(), target.size() - 1) < 0)
      return std::strerror(errno);
    if (geteuid() == 0 && owner != 0) links_of_users_.emplace_back(name, owner);
    return follow(target.data(), false);
  }

  [[nodiscard]] std::string check_links() const {
    for (const auto& [name, owner] : links_of_users_)
      if (owner != owner_.uid)
        return "the symbolic link " + name + " belongs to " + name_of_user(owner) +
               ", but leads to a directory of " + name_of_user(owner_.uid) +
               ". If that is intended, name the directory itself in store_dir";
    return "";
  }

  store_owner usual_;
  bool is_default_;
  std::string warning_;
  owned_descriptor here_;
  store_owner owner_;  ///< of `here_`
  int links_ = 0;
  std::vector<std::pair<std::string, uid_t>> links_of_users_;
};

}  // namespace

store_directory reach_store(const std::filesystem::path& store, store_owner usual,
                            bool is_default) {
  return store_walk(usual, is_default).reach(store);
}

std::string name_of_user(uid_t uid) {
  const passwd* const known = getpwuid(uid);
  return known != nullptr ? known->pw_name : std::to_string(uid);
}

}  // namespace wirebird::agent
