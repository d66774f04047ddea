#pragma once

#include "protocol/shm/ring.hh"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::protocol::shm {

/// Creates the memory of a connection. Its size is sealed, so that no access can raise SIGBUS.
/// returns: its descriptor, or -1 with errno set.
[[nodiscard]] inline int create_memory(std::size_t ring_bytes) noexcept {
  const int memory = memfd_create("wirebird-rings", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (memory < 0) return -1;
  if (ftruncate(memory, static_cast<off_t>(header_bytes + 2 * ring_bytes)) == 0 &&
      fcntl(memory, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) == 0)
    return memory;
  const int error = errno;
  ::close(memory);
  errno = error;
  return -1;
}

/// Wakes the peer without blocking. A full socket holds a wake-up already, and a closed one is
/// noticed by reading. returns: false if the kernel had no memory, so that the wake-up is lost.
inline bool wake_peer(int socket) noexcept {
  return ::send(socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1 ||
         (errno != ENOMEM && errno != ENOBUFS);
}

/// The memory of one connection, mapped into this process.
class mapping {
 public:
  mapping() = default;
  mapping(const mapping&) = delete;
  mapping& operator=(const mapping&) = delete;
  ~mapping() { unmap(); }

  /// Maps `memory`, which the caller may close afterwards. `flags`: 0 or MAP_POPULATE.
  /// returns: errno, or 0. EPROTO means that create_memory() did not make it.
  [[nodiscard]] int map(int memory, int flags = 0) noexcept {
    unmap();
    const int seals = fcntl(memory, F_GET_SEALS);
    struct stat status {};
    if (seals < 0 || (seals & F_SEAL_SHRINK) == 0 || fstat(memory, &status) != 0) return EPROTO;
    ring_bytes_ = (static_cast<std::size_t>(status.st_size) - header_bytes) / 2;
    if (!is_ring_size(ring_bytes_)) return EPROTO;
    // This maps the header, and reserves the addresses of the rings.
    void* const base = mmap(nullptr, mapped_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
    if (base == MAP_FAILED) return errno;
    base_ = static_cast<std::uint8_t*>(base);
    for (std::size_t i = 0; i < 4; ++i) {
      const auto offset = static_cast<off_t>(header_bytes + i / 2 * ring_bytes_);
      if (mmap(base_ + header_bytes + i * ring_bytes_, ring_bytes_, PROT_READ | PROT_WRITE,
               MAP_SHARED | MAP_FIXED | flags, memory, offset) != MAP_FAILED)
        continue;
      const int error = errno;
      unmap();
      return error;
    }
    // A child process must not keep the memory alive.
    madvise(base_, mapped_bytes(), MADV_DONTFORK);
    return 0;
  }
  void unmap() noexcept {
    if (base_ != nullptr) munmap(std::exchange(base_, nullptr), mapped_bytes());
  }

  [[nodiscard]] ring to_server() const noexcept {
    return {&reinterpret_cast<header*>(base_)->to_server, base_ + header_bytes, ring_bytes_};
  }
  [[nodiscard]] ring to_client() const noexcept {
    return {&reinterpret_cast<header*>(base_)->to_client, base_ + header_bytes + 2 * ring_bytes_,
            ring_bytes_};
  }

 private:
  [[nodiscard]] std::size_t mapped_bytes() const noexcept { return header_bytes + 4 * ring_bytes_; }

  std::uint8_t* base_ = nullptr;
  std::size_t ring_bytes_ = 0;
};

}  // namespace wirebird::protocol::shm
