#pragma once

#include <span>
#include <string_view>
#include <utility>

namespace wirebird::control {

/// The files of this folder and the chart library, built in: the name and the content of each.
/// root.html has `@words@` that root.cc replaces.
extern const std::span<const std::pair<std::string_view, std::string_view>> page_files;

}  // namespace wirebird::control
