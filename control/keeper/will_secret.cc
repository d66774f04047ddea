#include "control/keeper/will_secret.hh"

#include "control/keeper/engine_identity.hh"
#include "control/keeper/store_access.hh"
#include "control/os/descriptor.hh"
#include "dataplane/base/check.hh"

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>

#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr const char* will_secret_file = "mqtt-wills.key";
constexpr std::size_t will_secret_bytes = 32;

/// returns: why the file cannot be used, or an empty text.
std::string keep_will_secret(const store_directory& directory, loaded_will_secret& own) {
  const file_access_as owner(directory.owner);
  // O_NONBLOCK keeps a FIFO of that name from stopping the start.
  const owned_descriptor file(openat(directory.place.get(), will_secret_file,
                                     O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
                                     S_IRUSR | S_IWUSR));
  struct stat found{};
  if (!file || fstat(file.get(), &found) != 0) return std::strerror(errno);
  // Any user may create a file in a directory such as /tmp.
  if (!S_ISREG(found.st_mode) || (found.st_uid != directory.owner.uid && found.st_uid != geteuid()))
    return "it is no file of the directory's owner";
  if (static_cast<std::size_t>(found.st_size) >= will_secret_bytes) {
    std::string kept(will_secret_bytes, '\0');
    if (read(file.get(), kept.data(), kept.size()) != std::ssize(kept)) return "it cannot be read";
    own.secret = kept;
    own.is_old = true;
    return "";
  }
  const owned_descriptor listing(
      openat(directory.place.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const bool is_synced = write_fully(file.get(), own.secret) && fsync(file.get()) == 0 && listing &&
                         fsync(listing.get()) == 0;
  return is_synced ? "" : std::strerror(errno);
}

/// A container may have its volume below `store_dir`, and then loses the file at its end.
bool has_streams_elsewhere(const store_directory& directory) {
  struct stat own{};
  struct stat streams{};
  return fstat(directory.place.get(), &own) == 0 &&
         fstatat(directory.place.get(), "jetstream", &streams, 0) == 0 &&
         own.st_dev != streams.st_dev;
}

}  // namespace

loaded_will_secret load_will_secret(const std::string& store_dir) {
  loaded_will_secret own{.secret = std::string(will_secret_bytes, '\0')};
  check(getrandom(own.secret.data(), own.secret.size(), 0) == std::ssize(own.secret),
        "no random bytes from the kernel");
  if (store_dir.empty()) return own;
  std::error_code ignored;
  const std::filesystem::path path = std::filesystem::absolute(store_dir, ignored);
  const store_directory directory = reach_store(path, user_named(""), false);
  const std::string error =
      directory.error.empty() ? keep_will_secret(directory, own) : directory.error;
  if (error.empty())
    own.is_kept = !has_streams_elsewhere(directory);
  else
    own.warning = "Cannot use " + (path / will_secret_file).string() + ": " + error +
                  ". After a crash, this server cannot publish the wills of MQTT clients";
  return own;
}

}  // namespace wirebird::agent
