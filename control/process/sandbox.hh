#pragma once

#include <string>

namespace wirebird::control {

/// A sanitizer needs system calls that the program itself does not.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool is_sanitized = true;
#elif defined(__has_feature)
inline constexpr bool is_sanitized =
    __has_feature(address_sanitizer) || __has_feature(thread_sanitizer);
#else
inline constexpr bool is_sanitized = false;
#endif

/// Drops every right for good: root becomes the user and group 65534, capabilities go, and
/// no_new_privs is set. requires: this process has one thread.
/// returns: one sentence on what failed, or an empty text.
[[nodiscard]] std::string drop_rights();

enum class sandbox_kind {
  pages,    ///< control itself
  services  ///< its child with the gateway, which also opens TCP connections
};

/// From now on all threads may make only the system calls that system_calls.hh lists. Any other
/// call fails with EPERM, and stderr gets its number once. returns: one sentence on why the kernel
/// refuses the filter, or an empty text.
[[nodiscard]] std::string restrict_system_calls(sandbox_kind = sandbox_kind::pages);

}  // namespace wirebird::control
