#pragma once

#include "protocol/subject.hh"

#include <cstddef>
#include <functional>
#include <string_view>

namespace wirebird::broker {

/// A leak consists of similar subscriptions, so a limit for each *family* spares the others. A
/// family has one first token, and tells patterns from literal subjects and queue groups from plain
/// interest. Leaked inboxes are literal, so the pattern `_INBOX.client.*` is in another family.
/// returns: a hash of the family.
[[nodiscard]] inline std::size_t interest_family(std::string_view subject,
                                                 std::string_view queue) noexcept {
  const std::size_t dot = subject.find('.');
  // All subjects of a single token form one family, or each would have its own.
  const std::string_view root = subject.substr(0, dot == std::string_view::npos ? 0 : dot);
  return std::hash<std::string_view>()(root) * 4 + (protocol::has_wildcard(subject) ? 2 : 0) +
         (queue.empty() ? 0 : 1);
}

}  // namespace wirebird::broker
