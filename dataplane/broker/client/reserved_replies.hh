#pragma once

#include <string_view>

namespace wirebird::broker {

/// The bare prefix does not lie under itself: 2.9.10 treats it as any other subject.
[[nodiscard]] inline bool lies_under(std::string_view subject, std::string_view prefix) noexcept {
  return subject.size() > prefix.size() && subject.starts_with(prefix);
}

/// A reply that crosses clusters, in the present form or in that of early nats-servers.
[[nodiscard]] inline bool is_gateway_reply(std::string_view subject) noexcept {
  return lies_under(subject, "_GR_.") || lies_under(subject, "$GR.");
}

/// A client's own reply must not look like one that servers make; here the bare `_R_.` counts.
[[nodiscard]] inline bool is_reserved_reply(std::string_view reply) noexcept {
  if (reply.starts_with("_I")) return false;  // nearly every reply is an _INBOX
  return reply.starts_with("_R_.") || lies_under(reply, "$JS.ACK.") || is_gateway_reply(reply);
}

}  // namespace wirebird::broker
