// The text of --help in front of and behind the options.
#pragma once

#include <string>
#include <string_view>

namespace wirebird::load {

struct mode_help {
  std::string_view name;
  std::string_view description;  ///< lines of at most 85 columns, each with its end
  std::string_view examples{};   ///< the words after the mode's name, likewise in lines
};

/// returns: null if there is no such mode.
[[nodiscard]] const mode_help* help_of_mode(std::string_view name);

/// `only`: null for the help of all modes.
[[nodiscard]] std::string help_before_options(const mode_help* only);
[[nodiscard]] std::string help_after_options(const mode_help* only);

}  // namespace wirebird::load
