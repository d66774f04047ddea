#pragma once

#include "dataplane/base/result.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Logs in as the supervisor on the engine's loopback port, and sends one request. It blocks for a
/// few seconds at most. returns: the body of the reply.
result<std::string> request_from_engine(std::uint16_t port, std::string_view secret,
                                        std::string_view subject, std::string_view body,
                                        std::string_view headers = {});

}  // namespace wirebird::agent
