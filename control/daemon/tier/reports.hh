#pragma once

#include "control/daemon/tier/roster.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control::tier {

/// Enters a server's message into the roster, and ignores one that is malformed. `kind`: the last
/// token of the request that it answers, or of the subject of the event.
void read_report(roster&, std::string_view kind, std::string_view json, moment now);

/// returns: an answer to TRAFFICZ without the user names of its clients.
[[nodiscard]] std::string without_users(std::string_view traffic);

/// A server's answer to a request, without its envelope.
struct opened_answer {
  std::string server_id;
  std::string data;   ///< JSON
  std::string error;  ///< empty if there is none
};
/// returns: nothing if the text is no envelope.
[[nodiscard]] std::optional<opened_answer> open_answer(std::string_view json);

}  // namespace wirebird::control::tier
