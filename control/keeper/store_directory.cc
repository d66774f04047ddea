#include "control/keeper/store_directory.hh"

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
  explicit store_walk(store_owner usual) noexcept : usual_(usual) {}

  store_directory reach(const std::filesystem::path& store) {
    std::string error = follow(store, true);
    if (error.empty()) error = check_links();
    return {std::move(here_), owner_, std::move(error)};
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
    const auto open_name = [&] {
      return owned_descriptor(openat(here_.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    };
    owned_descriptor next = open_name();
    bool is_new = false;
    if (!next && errno == ENOENT && may_create) {
      if (std::string error = check_links(); !error.empty()) return error;
      is_new = mkdirat(here_.get(), name.c_str(), S_IRWXU | S_IRGRP | S_IXGRP) == 0;
      if (is_new || errno == EEXIST) next = open_name();
    }
    struct stat found {};
    if (!next || fstat(next.get(), &found) != 0) return std::strerror(errno);
    if (S_ISLNK(found.st_mode)) return follow_link(next, name, found.st_uid);
    if (!S_ISDIR(found.st_mode)) return std::strerror(ENOTDIR);
    const store_owner heir = owner_.uid != 0 ? owner_ : usual_;
    owner_ = {found.st_uid, found.st_gid};
    if (is_new && geteuid() == 0 && heir.uid != 0) {
      if (fchownat(next.get(), "", heir.uid, heir.gid, AT_EMPTY_PATH) != 0)
        return std::strerror(errno);
      owner_ = heir;
    }
    here_ = std::move(next);
    return "";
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
  owned_descriptor here_;
  store_owner owner_;  ///< of `here_`
  int links_ = 0;
  std::vector<std::pair<std::string, uid_t>> links_of_users_;
};

}  // namespace

store_directory reach_store(const std::filesystem::path& store, store_owner usual) {
  return store_walk(usual).reach(store);
}

std::string name_of_user(uid_t uid) {
  const passwd* const known = getpwuid(uid);
  return known != nullptr ? known->pw_name : std::to_string(uid);
}

}  // namespace wirebird::agent
