#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace wirebird::client {

enum class subscription_kind : std::uint8_t { plain, queue, inbox };

struct subscription {
  std::string line;  ///< its SUB, and the UNSUB of its limit; empty when that is used up
  subscription_kind kind = subscription_kind::plain;
  std::uint64_t remaining = 0;  ///< the messages that are left of its limit, if it has one
};

/// The application's subscriptions by their IDs.
using subscription_table = std::map<std::uint64_t, subscription>;

[[nodiscard]] inline std::string unsubscribe_line(std::uint64_t id) {
  return "UNSUB " + std::to_string(id) + "\r\n";
}

/// Makes the server end the subscription after so many messages.
[[nodiscard]] inline std::string limit_line(std::uint64_t id, std::uint64_t count) {
  return "UNSUB " + std::to_string(id) + ' ' + std::to_string(count) + "\r\n";
}

}  // namespace wirebird::client
