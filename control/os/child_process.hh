#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

inline constexpr int link_descriptor_in_child = 3;

/// Starts a program in a process group of its own. It inherits the standard streams, `link` as
/// link_descriptor_in_child, and only those variables that any program needs or that begin with one
/// of `variables`. `arguments` include its name. returns: its ID, or -1 and errno.
[[nodiscard]] pid_t spawn_child(const std::string& program, std::vector<std::string> arguments,
                                int link, std::initializer_list<std::string_view> variables = {});

/// returns: the signal or exit code in a status of waitpid(), or an empty string for exit code 0.
[[nodiscard]] std::string exit_cause(int status);

/// Ends this process without running destructors or exit handlers. LeakSanitizer normally runs in
/// such a handler, so a sanitized build checks for leaks here.
[[noreturn]] void exit_without_cleanup(int exit_code);

}  // namespace wirebird::agent
