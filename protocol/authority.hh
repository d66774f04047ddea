#pragma once

#include <string_view>

namespace wirebird::protocol {

/// The parts of `HOST`, `HOST:PORT`, `[HOST]` or `[HOST]:PORT`. Neither part is validated.
struct authority {
  std::string_view host;  ///< without brackets
  std::string_view port;  ///< empty if there is none
};

[[nodiscard]] constexpr authority split_authority(std::string_view text) noexcept {
  std::string_view port;
  const std::size_t colon = text.rfind(':');
  if (colon != text.npos && text.find(']', colon) == text.npos) {
    port = text.substr(colon + 1);
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  return {text, port};
}

}  // namespace wirebird::protocol
