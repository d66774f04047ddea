#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <string>
#include <string_view>

namespace wirebird::agent {

/// Makes an anonymous file with mode 0600. returns: no descriptor if that fails; errno says why.
[[nodiscard]] owned_descriptor private_file(std::string_view content);
/// Replaces the content of a file. returns: false if that fails.
[[nodiscard]] bool overwrite(const owned_descriptor& file, std::string_view content);
/// Writes at the present position. returns: false if that fails; errno says why.
[[nodiscard]] bool write_fully(int descriptor, std::string_view bytes) noexcept;
[[nodiscard]] std::string whole_content(const owned_descriptor& file);

}  // namespace wirebird::agent
