#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <cstdint>
#include <optional>
#include <string>

/// Stops the engine's calls that can destroy stored data, with seccomp_unotify(2). This is no
/// sandbox: the engine is trusted, and a stopped call only waits for a sync.
namespace wirebird::agent {

/// In a child that is about to run the engine. It sends the filter's listener through the socket.
/// returns: false if the process has no filter, and errno says why.
[[nodiscard]] bool install_call_filter(int socket) noexcept;
/// Waits for what install_call_filter() sends. returns: no descriptor if the socket has ended.
[[nodiscard]] owned_descriptor receive_call_listener(int socket) noexcept;
/// Whether a stopped call can be continued here. That fails before Linux 5.5, under gVisor, below
/// another listener as in WSL 2, and where seccomp(2) is forbidden. It may even kill the caller, so
/// a child process makes the trial.
[[nodiscard]] bool can_filter_calls();

struct stopped_call {
  enum class operation : std::uint8_t { rename, unlink, truncate };

  std::uint64_t id = 0;
  operation what = operation::unlink;
  /// False if the engine's memory or descriptors cannot be read. The paths are then incomplete.
  bool is_readable = false;
  std::string path;
  std::string new_path;  ///< of a rename
};

/// requires: the listener is readable. returns: nothing if a signal has ended the call meanwhile.
[[nodiscard]] std::optional<stopped_call> receive_call(int listener);
/// The kernel carries the call out. Like the next function, this ignores a call that has ended.
void continue_call(int listener, std::uint64_t id) noexcept;
/// The call returns 0 without any effect.
void skip_call(int listener, std::uint64_t id) noexcept;

}  // namespace wirebird::agent
