#pragma once

#include "control/config/options.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"

#include <string>

#include <sys/types.h>

namespace wirebird::agent {

/// The file of the Unix socket for clients.
class socket_file {
 public:
  ~socket_file() { remove(); }

  /// Replaces a socket on which no process listens, but no other file. `owner` and `usual_group`
  /// may be -1, as for chown(). returns: the listening, non-blocking socket.
  result<owned_descriptor> listen(const config::unix_socket_options&, uid_t owner,
                                  gid_t usual_group);
  /// Removes the file, unless another one has replaced it.
  void remove() noexcept;

 private:
  std::string path_;
  owned_descriptor file_;  ///< keeps the number of its inode from being reused
};

}  // namespace wirebird::agent
