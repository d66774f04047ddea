#pragma once

#include "dataplane/base/result.hh"

#include <cstdint>
#include <exception>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>

namespace wirebird::agent {

/// Logs in as the supervisor on the engine's loopback port, and sends one request. It blocks for a
/// few seconds at most. returns: the body of the reply.
result<std::string> request_from_engine(std::uint16_t port, std::string_view secret,
                                        std::string_view subject, std::string_view body,
                                        std::string_view headers = {});

/// The same for an empty message without a reply subject.
result<> publish_to_engine(std::uint16_t port, std::string_view secret, std::string_view subject);

using json_ref = const boost::json::value&;

/// The engine leaves out empty lists. throws: if a value has another type.
[[nodiscard]] std::span<const boost::json::value> json_list(json_ref parent, const char* key);

/// Passes the JSON of a reply to `read`. If that throws, the error says what the reply lacks.
template <typename Read>
auto read_reply(const result<std::string>& reply, const char* content, Read read)
    -> decltype(read(boost::json::value())) {
  if (!reply) return std::unexpected(reply.error());
  try {
    return read(boost::json::parse(*reply));
  } catch (const std::exception&) {
    return std::unexpected(std::string("the reply has no ") + content);
  }
}

}  // namespace wirebird::agent
