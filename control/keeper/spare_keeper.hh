#pragma once

#include "control/os/descriptor.hh"

#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

/// A child of the keeper that sleeps until the keeper is killed, and then becomes the next keeper
/// on the same socket. It exists where wirebird could not start one itself, because it has changed
/// to another user than the store's owner. Destroying this ends the child.
class spare_keeper {
 public:
  /// `command`: the keeper's own command line.
  explicit spare_keeper(std::vector<std::string> command);
  ~spare_keeper();
  spare_keeper(const spare_keeper&) = delete;
  spare_keeper& operator=(const spare_keeper&) = delete;

  /// Readable when the child has ended; -1 if it could not be started.
  [[nodiscard]] int descriptor() const noexcept { return lifeline_.get(); }

 private:
  owned_descriptor lifeline_;  ///< one end of a socket pair on which nothing is sent
  pid_t pid_ = -1;
};

}  // namespace wirebird::agent
