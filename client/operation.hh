#pragma once

#include "protocol/client_protocol.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::client {

/// One whole operation of a server. All views point into the bytes that were parsed.
struct operation {
  protocol::event kind = protocol::event::need_more;
  std::string_view bytes{};
  std::string_view text{};  ///< the argument of INFO or -ERR
  protocol::message_view message{};
  std::uint64_t subscription = 0;
};

/// Parses the start of `input` in place. returns: the size of the operation. If that is above the
/// size of `input`, it is a lower bound, and `into` is not valid. Throws a failure.
[[nodiscard]] std::size_t parse_operation(std::string_view input, operation& into);
/// The same with the general parser alone, which handles all that plain_message_parser declines.
[[nodiscard]] std::size_t parse_any_operation(std::string_view input, operation& into);

}  // namespace wirebird::client
