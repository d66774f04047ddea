#pragma once

#include <cstddef>
#include <string>

namespace wirebird::port {

/// returns: the capabilities for AF_XDP that this thread lacks and how to grant them; empty if it
/// has all.
[[nodiscard]] std::string missing_xdp_capabilities();

/// The kernel locks the frames of AF_XDP sockets in memory. Without CAP_IPC_LOCK they count against
/// RLIMIT_MEMLOCK, so this raises the soft limit to the hard one.
void allow_locked_memory() noexcept;

/// returns: how to let this process lock `bytes` of frames; empty if no limit applies to it.
[[nodiscard]] std::string locked_memory_remedy(std::size_t bytes);

/// returns: what to grant if the kernel's verifier denies an XDP program; empty if this thread has
/// that already.
[[nodiscard]] std::string verifier_remedy();

}  // namespace wirebird::port
