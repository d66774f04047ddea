#pragma once

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// Keeps the arguments of this process, and overwrites their secrets in the originals, which every
/// user of the machine can read in the process list. The logins in URLs count as secrets too.
class hidden_arguments {
 public:
  /// `secret_flags`: the names of the flags whose values are secrets, without dashes. Their
  /// abbreviations count too.
  hidden_arguments(std::span<char* const> originals,
                   std::initializer_list<std::string_view> secret_flags);
  hidden_arguments(const hidden_arguments&) = delete;
  hidden_arguments& operator=(const hidden_arguments&) = delete;

  /// returns: the arguments as they were given. They live as long as this object.
  [[nodiscard]] std::span<const char* const> given() const noexcept { return pointers_; }

 private:
  std::vector<std::string> copies_;
  std::vector<const char*> pointers_;
};

}  // namespace wirebird::agent
