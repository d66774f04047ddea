#pragma once

#include <string>

namespace wirebird::config {

/// The page docs/options.md, in Markdown: one line for each option.
[[nodiscard]] std::string option_list();

}  // namespace wirebird::config
