#pragma once

#include <vector>

namespace wirebird::agent {

/// Restricts the calling thread, and the threads and processes that it starts later, to these CPUs.
/// returns: errno, or 0; EINVAL if none of them exists.
[[nodiscard]] int stay_on(const std::vector<unsigned>& cpus);

}  // namespace wirebird::agent
