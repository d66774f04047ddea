#pragma once

#include <cstdint>

namespace wirebird::stream {

/// What is known about a client of the Unix socket. It is all zeros for other connections.
struct local_peer {
  bool is_local = false;
  bool uses_shared_memory = false;  ///< for monitoring only
  std::uint32_t pid = 0;            ///< 0: the process is outside our PID namespace
};

}  // namespace wirebird::stream
