#pragma once

#include "dataplane/broker/connection/output/engine_window.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::broker {

inline constexpr std::size_t small_messages_in_window =
    engine_window::unread_load_max / engine_window::message_load;

inline std::size_t occurrences_in(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++count;
  return count;
}

}  // namespace wirebird::broker
