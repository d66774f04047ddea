#pragma once

#include <string_view>

namespace wirebird::protocol {

/// Only programs on the server's machine can publish to a subject that begins with this text. An
/// answer to such an inbox tells the HTTP gateway that a service's loopback is its own. The broker
/// enforces this where a message enters an account: at a client, at a link and behind an import.
inline constexpr std::string_view local_inbox_prefix = "_INBOX.wirebird-local-";

[[nodiscard]] constexpr bool is_local_inbox(std::string_view subject) noexcept {
  return subject.starts_with(local_inbox_prefix);
}

}  // namespace wirebird::protocol
