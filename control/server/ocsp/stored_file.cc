#include "control/server/ocsp/stored_file.hh"

#include "control/os/descriptor.hh"
#include "control/server/process/files.hh"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent::ocsp {

result<std::string> read_stored_file(const std::string& path, std::size_t bytes_max) {
  // O_NONBLOCK: opening a FIFO must not wait.
  const owned_descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file && errno == ENOENT) return std::string();
  struct stat file_status {};
  if (!file || fstat(file.get(), &file_status) != 0)
    return std::unexpected(path + ": " + cause_of(errno));
  if (!S_ISREG(file_status.st_mode) || static_cast<std::size_t>(file_status.st_size) > bytes_max)
    return std::unexpected(path + " is too large or not a regular file");
  return whole_content(file);
}

result<> write_stored_file(const std::string& path, std::string_view content) {
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  if (error) return std::unexpected(path + ": " + cause_of(error.value()));
  std::string unfinished = path + ".XXXXXX";
  const owned_descriptor file(mkostemp(unfinished.data(), O_CLOEXEC));
  if (file && overwrite(file, content) && std::rename(unfinished.c_str(), path.c_str()) == 0)
    return {};
  const int cause = errno;
  if (file) unlink(unfinished.c_str());
  return std::unexpected(path + ": " + cause_of(cause));
}

}  // namespace wirebird::agent::ocsp
