// What the text of an -ERR says about the operation that has caused it.
#pragma once

#include <string_view>

namespace wirebird::client {

/// Whether the server has discarded a message.
[[nodiscard]] inline bool is_about_publish(std::string_view error) noexcept {
  return error.starts_with("Permissions Violation for Publish") ||
         error.starts_with("Invalid Publish Subject");
}

/// Whether the server has refused a SUB without naming its subject.
[[nodiscard]] inline bool is_subscription_limit(std::string_view error) noexcept {
  return error.starts_with("maximum subscriptions");
}

/// Whether the error quotes this subject.
[[nodiscard]] bool names_subject(std::string_view error, std::string_view subject);
/// The subject that the error quotes; empty if there is none, or if it has an escape.
[[nodiscard]] std::string_view unescaped_subject_in(std::string_view error);

}  // namespace wirebird::client
