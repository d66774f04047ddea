#include "control/keeper/store_choice.hh"

#include "control/config/rows/jetstream.hh"
#include "control/keeper/engine_identity.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/store_access.hh"
#include "control/keeper/store_format.hh"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <system_error>

#include <fcntl.h>
#include <mntent.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace fs = std::filesystem;

/// The type of the file system at each mount point.
using mount_table = std::map<fs::path, std::string>;

enum class durable_kind : std::uint8_t { of_unit, of_image, of_user };

struct durable_directory {
  fs::path path;  ///< empty if the environment names none
  durable_kind kind = durable_kind::of_user;
};

/// returns: an empty path unless the value is absolute, as the XDG specification requires.
fs::path absolute_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value == '/' ? value : "";
}

durable_directory find_durable_directory() {
  // systemd joins several directories with colons.
  if (const std::string list = absolute_variable("STATE_DIRECTORY"); !list.empty())
    return {list.substr(0, list.find(':')), durable_kind::of_unit};
  if (const fs::path volume = absolute_variable("WIREBIRD_DEFAULT_STORE"); !volume.empty())
    return {volume, durable_kind::of_image};
  if (const fs::path state = absolute_variable("XDG_STATE_HOME"); !state.empty())
    return {state / "wirebird"};
  const fs::path home = absolute_variable("HOME");
  return {home.empty() ? home : home / ".local/state/wirebird"};
}

mount_table read_mounts() {
  mount_table all;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(setmntent("/proc/self/mounts", "re"),
                                                             endmntent);
  while (const mntent* const each = file ? getmntent(file.get()) : nullptr)
    all[each->mnt_dir] = each->mnt_type;
  return all;
}

/// Whether the directory is a mount point, or contains one.
bool has_mount_point(const mount_table& mounts, const fs::path& directory) {
  std::error_code error;
  const fs::path real = fs::canonical(directory, error);
  return !error && std::ranges::any_of(mounts, [&real](const auto& each) {
    return std::ranges::starts_with(each.first, real);
  });
}

/// Root creates the store for its `user`, so that user must be able to reach it.
bool can_hold_store(const fs::path& directory, const std::string& user) {
  std::error_code error;
  fs::path nearest = store_path(directory);
  while (!fs::exists(nearest, error) && nearest.has_relative_path())
    nearest = nearest.parent_path();
  const auto permits = [&nearest](int mode) {
    return faccessat(AT_FDCWD, nearest.c_str(), mode, AT_EACCESS) == 0;
  };
  if (!fs::is_directory(nearest, error) || !permits(W_OK | X_OK)) return false;
  const file_access_as engine(user_named(user));
  return permits(X_OK);
}

/// Of two empty directories, chooses the one that is more likely to last.
store_choice choose_new_store(const durable_directory& durable, const store_choice& temporary,
                              const std::string& user) {
  const mount_table mounts = read_mounts();
  // Container commands for nats-server often mount their volume there.
  if (has_mount_point(mounts, temporary.store_dir)) return temporary;
  const char* const chosen = std::getenv("TMPDIR");
  if (chosen != nullptr && *chosen != '\0' && durable.kind != durable_kind::of_unit)
    return temporary;
  if (!can_hold_store(durable.path, user)) return temporary;
  if (durable.kind != durable_kind::of_image || has_mount_point(mounts, durable.path))
    return {durable.path};
  if (const auto volume = mounts.find("/tmp"); volume != mounts.end() && volume->second != "tmpfs")
    return temporary;
  return {durable.path,
          "The streams will end with this container: mount a volume at " + durable.path.string()};
}

}  // namespace

result<store_choice> choose_store(const config::options& run) {
  if (!run.jetstream.store_dir.empty()) return store_choice{run.jetstream.store_dir};
  store_choice temporary{
      default_store_dir(),
      "Temporary storage directory used, data could be lost on system reboot: set store_dir"};
  const durable_directory durable = find_durable_directory();
  const fs::path old_store = store_path(temporary.store_dir);
  const fs::path new_store = store_path(durable.path);
  std::error_code error;
  if (durable.path.empty()) return temporary;
  if (fs::equivalent(old_store, new_store, error)) return store_choice{durable.path};
  const bool is_old_used = has_streams(old_store);
  const bool is_new_used = has_streams(new_store);
  if (is_old_used && is_new_used)
    return std::unexpected("both " + temporary.store_dir + " and " + durable.path.string() +
                           " hold streams: name one of them in store_dir");
  if (is_old_used) return temporary;
  if (is_new_used) return store_choice{durable.path};
  // A cluster's log is the only record of its memory streams.
  if (config::has_clustered_engine(run) && has_raft_logs(new_store))
    return store_choice{durable.path};
  if (config::has_clustered_engine(run) && has_raft_logs(old_store)) return temporary;
  return choose_new_store(durable, temporary, run.user);
}

}  // namespace wirebird::agent
