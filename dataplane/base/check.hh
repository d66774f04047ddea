#pragma once

#include "dataplane/base/poison.hh"

#include <source_location>

namespace wirebird {

#if defined(WIREBIRD_CHECKS)
inline constexpr bool is_checking_build = true;
#else
inline constexpr bool is_checking_build = false;
#endif

/// Prints where and what, then aborts: the process is not in a state that the code was written for.
[[noreturn]] void fail_check(const char* what, std::source_location where) noexcept;

/// Our own promises, in every build. Never for anything that a peer, a file or an operator can
/// cause: those get a value, a counter and a documented answer.
constexpr void check(bool holds, const char* what = "check failed",
                     std::source_location where = std::source_location::current()) noexcept {
  if (!holds) [[unlikely]]
    fail_check(what, where);
}

/// Promises too dear to verify in a release build; active in the checking builds. A release still
/// evaluates the argument, so prefer WIREBIRD_ASSERT.
inline void debug_check(
    [[maybe_unused]] bool holds, [[maybe_unused]] const char* what = "debug check failed",
    [[maybe_unused]] std::source_location where = std::source_location::current()) noexcept {
#if defined(WIREBIRD_CHECKS)
  check(holds, what, where);
#endif
}

}  // namespace wirebird

/// A precondition or an invariant, under the same rule as check(). A release compiles the condition
/// but does not evaluate it, so it must have no side effect.
#if defined(WIREBIRD_CHECKS)
#define WIREBIRD_ASSERT(...) ::wirebird::check((__VA_ARGS__), "assertion failed: " #__VA_ARGS__)
#else
#define WIREBIRD_ASSERT(...) static_cast<void>(false && (__VA_ARGS__))
#endif
