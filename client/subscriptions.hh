#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace wirebird::client {

enum class subscription_kind : std::uint8_t { plain, queue, inbox };

struct subscription {
  std::string line;  ///< its SUB
  subscription_kind kind = subscription_kind::plain;
};

/// The application's subscriptions by their IDs.
using subscription_table = std::map<std::uint64_t, subscription>;

[[nodiscard]] inline std::string unsubscribe_line(std::uint64_t id) {
  return "UNSUB " + std::to_string(id) + "\r\n";
}

}  // namespace wirebird::client
