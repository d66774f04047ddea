#include "control/server/resolver/token_directory.hh"

#include "control/jwt/claims.hh"
#include "control/os/descriptor.hh"
#include "control/server/process/files.hh"
#include "dataplane/base/check.hh"
#include "protocol/credentials/nkey.hh"
#include "protocol/text_file.hh"

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr std::string_view token_suffix = ".jwt";
/// nats-server reads only names that end in `.jwt`.
constexpr std::string_view unfinished_suffix = ".jwt.new";
constexpr std::string_view deleted_suffix = ".jwt.deleted";

std::string token_file_name(std::string_view key, std::string_view suffix) {
  check(auth::read_nkey(auth::key_role::account, key).has_value(), "an account key names the file");
  return std::string(key).append(suffix);
}

}  // namespace

std::string token_directory::failure(std::string_view action, std::string_view name) const {
  const std::string cause = cause_of(errno);
  return std::string(action) + " " + path_ + (name.empty() ? "" : "/") + std::string(name) + ": " +
         cause;
}

std::string token_directory::path_of(std::string_view key) const {
  return path_ + "/" + token_file_name(key, token_suffix);
}

std::string token_directory::open() {
  std::error_code error;
  std::filesystem::create_directories(path_, error);
  if (error) return "mkdir " + path_ + ": " + cause_of(error.value());
  descriptor_.reset(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!descriptor_) return failure("open", "");
  return faccessat(descriptor_.get(), ".", W_OK, AT_EACCESS) == 0 ? "" : failure("write to", "");
}

std::string token_directory::list(const std::function<void(std::string_view)>& visit) const {
  std::error_code error;
  for (std::filesystem::directory_iterator next(path_, error), end; !error && next != end;
       next.increment(error)) {
    const std::string name = next->path().filename();
    const std::string_view key = std::string_view(name).substr(0, auth::nkey_text_size);
    if (!auth::read_nkey(auth::key_role::account, key)) continue;
    const std::string_view suffix = std::string_view(name).substr(key.size());
    if (suffix == token_suffix) visit(key);
    if (suffix == unfinished_suffix) unlinkat(descriptor_.get(), name.c_str(), 0);
  }
  return error ? "read " + path_ + ": " + cause_of(error.value()) : "";
}

token_directory::file token_directory::read_file(const std::string& name) const {
  struct stat status {};
  if (fstatat(descriptor_.get(), name.c_str(), &status, 0) != 0)
    return {.token = "", .error = failure("open", name)};
  const std::string path = path_ + "/" + name;
  if (!S_ISREG(status.st_mode)) return {.token = "", .error = path + " is not a regular file"};
  const auto text = read_text_file(name, {jwt::token_bytes_max >> 20, false, descriptor_.get()});
  if (!text) return {.token = "", .error = "open " + path + ": " + text.error()};
  const std::string_view token = jwt::token_in(*text);
  return {.token = std::string(token),
          .modified = std::chrono::seconds(status.st_mtim.tv_sec) +
                      std::chrono::nanoseconds(status.st_mtim.tv_nsec),
          .error = token.empty() ? path + " is empty" : ""};
}

token_directory::file token_directory::read(std::string_view key) const {
  return read_file(token_file_name(key, token_suffix));
}

bool token_directory::lacks(std::string_view key) const {
  const std::string name = token_file_name(key, token_suffix);
  struct stat status {};
  return fstatat(descriptor_.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 &&
         errno == ENOENT;
}

std::optional<std::string> token_directory::read_deleted(std::string_view key) const {
  file found = read_file(token_file_name(key, deleted_suffix));
  if (!found.error.empty()) return std::nullopt;
  return std::move(found.token);
}

std::string token_directory::write(std::string_view key, std::string_view token,
                                   bool is_durable) const {
  const std::string name = token_file_name(key, token_suffix);
  const std::string unfinished = token_file_name(key, unfinished_suffix);
  unlinkat(descriptor_.get(), unfinished.c_str(), 0);
  const int opened =
      openat(descriptor_.get(), unfinished.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (opened < 0) return failure("create", unfinished);
  std::string error;
  if (!write_fully(opened, token) || (is_durable && fsync(opened) != 0))
    error = failure("write", unfinished);
  if (close(opened) != 0 && error.empty()) error = failure("write", unfinished);
  if (error.empty() &&
      renameat(descriptor_.get(), unfinished.c_str(), descriptor_.get(), name.c_str()) != 0)
    error = failure("replace", name);
  if (!error.empty()) unlinkat(descriptor_.get(), unfinished.c_str(), 0);
  if (error.empty() && is_durable) fsync(descriptor_.get());
  return error;
}

std::string token_directory::remove(std::string_view key, bool keeps_copy) const {
  const std::string name = token_file_name(key, token_suffix);
  const int result = keeps_copy ? renameat(descriptor_.get(), name.c_str(), descriptor_.get(),
                                           token_file_name(key, deleted_suffix).c_str())
                                : unlinkat(descriptor_.get(), name.c_str(), 0);
  return result == 0 || errno == ENOENT ? "" : failure("remove", name);
}

}  // namespace wirebird::agent
