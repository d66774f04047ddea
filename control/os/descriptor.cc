#include "control/os/descriptor.hh"

#include <array>
#include <cerrno>

#include <sys/mman.h>
#include <sys/stat.h>

namespace wirebird::agent {

owned_descriptor private_file(std::string_view content) {
  owned_descriptor file(memfd_create("engine.conf", MFD_CLOEXEC));
  if (file && fchmod(file.get(), S_IRUSR | S_IWUSR) == 0 && overwrite(file, content)) return file;
  return owned_descriptor();
}

bool overwrite(const owned_descriptor& file, std::string_view content) {
  const auto size = static_cast<off_t>(content.size());
  return pwrite(file.get(), content.data(), content.size(), 0) == size &&
         ftruncate(file.get(), size) == 0;
}

bool write_fully(int descriptor, std::string_view bytes) noexcept {
  while (!bytes.empty()) {
    const ssize_t size = write(descriptor, bytes.data(), bytes.size());
    if (size < 0 && errno != EINTR) return false;
    if (size > 0) bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return true;
}

std::string whole_content(const owned_descriptor& file) {
  std::string all;
  std::array<char, 16 * 1024> piece{};
  for (;;) {
    const ssize_t size =
        pread(file.get(), piece.data(), piece.size(), static_cast<off_t>(all.size()));
    if (size <= 0) return all;
    all.append(piece.data(), static_cast<std::size_t>(size));
  }
}

}  // namespace wirebird::agent
