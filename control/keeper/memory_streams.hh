#pragma once

#include <string>

namespace wirebird::agent {

/// Asks the engine on its client port whether a restart would lose a stream. It blocks for a few
/// seconds at most. returns: true also if there is no answer.
[[nodiscard]] bool may_have_memory_streams(const std::string& port, const std::string& server_id,
                                           const std::string& secret);

}  // namespace wirebird::agent
