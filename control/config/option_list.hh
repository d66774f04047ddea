#pragma once

#include <string>

namespace wirebird::config {

/// The page docs/options.md, in Markdown: one line for each option. To regenerate the page, run
/// `WIREBIRD_WRITE_OPTIONS=1 meson test -C BUILD config`.
[[nodiscard]] std::string option_list();

}  // namespace wirebird::config
