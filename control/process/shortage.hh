#pragma once

#include <cstddef>

namespace wirebird::control {

/// Raises the limit on open files as far as possible, and makes the kernel end this process before
/// wirebird when memory runs out. Call it at the start, while the process still has its rights.
void raise_limits();

/// returns: how many HTTP connections each of `servers` may have, 8 to `most`, so that together
/// they leave some file descriptors free.
[[nodiscard]] std::size_t connections_each(std::size_t servers, std::size_t most);

}  // namespace wirebird::control
