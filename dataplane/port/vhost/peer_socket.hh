#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"

#include <memory>
#include <string>

namespace wirebird::port::vhost {

/// The Unix socket at which we meet another program: one that it has created, or one of our own.
class peer_socket {
 public:
  /// With `listens` it creates the socket, and replaces one that a dead process has left.
  [[nodiscard]] static result<std::unique_ptr<peer_socket>> open(const std::string& path,
                                                                 bool listens);
  ~peer_socket();
  peer_socket(const peer_socket&) = delete;
  peer_socket& operator=(const peer_socket&) = delete;

  /// Accepts or connects without waiting.
  [[nodiscard]] result<owned_descriptor> next_connection() const;
  /// Readable when a peer waits; -1 if we connect.
  [[nodiscard]] int descriptor() const noexcept { return listener_.get(); }

 private:
  explicit peer_socket(std::string path) : path_(std::move(path)) {}

  std::string path_;
  owned_descriptor claim_;
  owned_descriptor listener_;
};

}  // namespace wirebird::port::vhost
