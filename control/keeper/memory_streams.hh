#pragma once

#include "dataplane/base/result.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Asks the engine on its client port whether a restart would lose a stream. It blocks for a few
/// seconds at most.
result<bool> has_memory_streams(std::uint16_t port, const std::string& server_id,
                                const std::string& secret);

/// returns: whether a reply to JSZ lists a stream that is not stored in files.
result<bool> lists_memory_streams(std::string_view reply);

}  // namespace wirebird::agent
