#include "control/os/affinity.hh"

#include <cerrno>

#include <sched.h>

namespace wirebird::agent {

int stay_on(const std::vector<unsigned>& cpus) {
  cpu_set_t wanted;
  CPU_ZERO(&wanted);
  for (const unsigned cpu : cpus)
    if (cpu < CPU_SETSIZE) CPU_SET(cpu, &wanted);
  return sched_setaffinity(0, sizeof wanted, &wanted) == 0 ? 0 : errno;
}

}  // namespace wirebird::agent
