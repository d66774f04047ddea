#pragma once

#include <array>
#include <climits>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// A path that ends with a null byte.
using program_path = std::array<char, PATH_MAX>;

/// Writes the path of another program of ours, which lies beside this one. It allocates no memory.
/// returns: whether there is such a program. If not, the path is empty.
[[nodiscard]] bool find_program(std::string_view name, program_path&) noexcept;
/// returns: that path, or an empty text.
[[nodiscard]] std::string find_program(std::string_view name);

}  // namespace wirebird::agent
