#pragma once

#include "control/keeper/keeper_messages.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::agent {

/// A line of the engine's log. The keeper also learns the engine's state from these lines.
struct engine_line {
  enum class meaning : std::uint8_t {
    other,
    noise,  ///< about what only Wirebird uses; it would mislead readers and parsers of the log
    id,     ///< `text` is the server ID
    client_port,  ///< `text` is the port, as for the next
    ready,
    reloaded,
    reload_failed,
    api_level,
    missed_account,  ///< it has discarded an assignment; `text` has the account in brackets
  };
  meaning what = meaning::other;
  keeper_report level = keeper_report::error;  ///< of a line without one, such as a Go panic
  std::string_view text;
  int pid = 0;  ///< 0: the line has none
};

[[nodiscard]] engine_line read_engine_line(std::string_view) noexcept;

}  // namespace wirebird::agent
