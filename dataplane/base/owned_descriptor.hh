#pragma once

#include <cerrno>
#include <utility>

#include <unistd.h>

namespace wirebird {

/// Owns a file descriptor, or none if its number is negative. Every module except protocol/ may
/// include this header.
class owned_descriptor {
 public:
  owned_descriptor() noexcept = default;
  explicit owned_descriptor(int number) noexcept : number_(number) {}
  owned_descriptor(owned_descriptor&& other) noexcept : number_(other.release()) {}
  owned_descriptor& operator=(owned_descriptor&& other) noexcept {
    reset(other.release());
    return *this;
  }
  ~owned_descriptor() { reset(); }

  [[nodiscard]] int get() const noexcept { return number_; }
  explicit operator bool() const noexcept { return number_ >= 0; }

  /// Closes the descriptor and takes another one. It keeps errno, which may explain a failed call.
  void reset(int number = -1) noexcept {
    const int previous = std::exchange(number_, number);
    if (previous < 0) return;
    const int error = errno;
    ::close(previous);
    errno = error;
  }
  /// The caller has to close the result.
  [[nodiscard]] int release() noexcept { return std::exchange(number_, -1); }

 private:
  int number_ = -1;
};

}  // namespace wirebird
