#include "control/server/process/standard_files.hh"

#include <fcntl.h>
#include <unistd.h>

namespace wirebird::agent {

void hold_standard_files() noexcept {
  // open() returns the lowest free number.
  int made = 0;
  while (made >= 0 && made <= STDERR_FILENO) made = ::open("/dev/null", O_RDWR);
  if (made > STDERR_FILENO) ::close(made);
}

}  // namespace wirebird::agent
