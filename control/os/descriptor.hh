#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

namespace wirebird::agent {

/// Owns a file descriptor; -1: none.
class owned_descriptor {
 public:
  explicit owned_descriptor(int number = -1) noexcept : number_(number) {}
  owned_descriptor(owned_descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  owned_descriptor& operator=(owned_descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~owned_descriptor() {
    if (number_ >= 0) close(number_);
  }

  [[nodiscard]] int get() const noexcept { return number_; }
  explicit operator bool() const noexcept { return number_ >= 0; }

 private:
  int number_;
};

/// Makes an anonymous file with mode 0600. returns: no descriptor if that fails; errno says why.
[[nodiscard]] owned_descriptor private_file(std::string_view content);
/// Replaces the content of a file. returns: false if that fails.
[[nodiscard]] bool overwrite(const owned_descriptor& file, std::string_view content);
[[nodiscard]] std::string whole_content(const owned_descriptor& file);

}  // namespace wirebird::agent
