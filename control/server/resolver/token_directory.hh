#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// The directory of a resolver, in nats-server's layout: one file `KEY.jwt` for each account, which
/// a deletion may rename to `KEY.jwt.deleted`. One thread at a time.
///
/// Functions that return a text return the reason for a failure, or an empty text. Every key must
/// be a valid account key, which cannot name another path.
class token_directory {
 public:
  struct file {
    std::string token;    ///< as jwt::token_in() finds it; empty with an error
    duration modified{};  ///< since 1970
    std::string error{};
  };

  explicit token_directory(std::string path) : path_(std::move(path)) {}
  token_directory(const token_directory&) = delete;
  token_directory& operator=(const token_directory&) = delete;

  /// Creates the directory if it is missing, and checks that it is writable.
  [[nodiscard]] std::string open();
  /// Calls `visit` with the key of each token file, and removes what interrupted writes have left.
  [[nodiscard]] std::string list(const std::function<void(std::string_view key)>& visit) const;
  [[nodiscard]] file read(std::string_view key) const;
  /// Whether there is certainly no `KEY.jwt`, not even an unreadable one.
  [[nodiscard]] bool lacks(std::string_view key) const;
  /// returns: nothing if there is no readable `KEY.jwt.deleted`.
  [[nodiscard]] std::optional<std::string> read_deleted(std::string_view key) const;
  /// Replaces the file atomically. `is_durable`: it is on the disk when the call returns.
  [[nodiscard]] std::string write(std::string_view key, std::string_view token,
                                  bool is_durable) const;
  [[nodiscard]] std::string remove(std::string_view key, bool keeps_copy) const;

  [[nodiscard]] std::string path_of(std::string_view key) const;

 private:
  [[nodiscard]] file read_file(const std::string& name) const;
  [[nodiscard]] std::string failure(std::string_view action, std::string_view name) const;

  std::string path_;
  owned_descriptor descriptor_;
};

}  // namespace wirebird::agent
