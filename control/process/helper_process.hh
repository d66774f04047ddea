#pragma once

#include <functional>

namespace wirebird::control {

/// Forks a child that does what the sandbox of control forbids. It has a socket (SOCK_SEQPACKET) to
/// this process and stderr, but neither the link to wirebird nor its listeners. `work` does not
/// return. returns: our end of the socket, or -1.
/// requires: this process has one thread and is not in its sandbox yet.
[[nodiscard]] int start_helper(const std::function<void(int socket)>& work);

}  // namespace wirebird::control
