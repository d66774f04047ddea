#pragma once

#include <string_view>

namespace wirebird::protocol {

/// The catalogue of services has a connection without a login in each account with services. Its
/// inboxes begin with this text, and the broker lets it subscribe to nothing else.
inline constexpr std::string_view catalogue_inbox_prefix = "_INBOX.catalogue-";

[[nodiscard]] inline bool is_catalogue_inbox(std::string_view subject) noexcept {
  return subject.starts_with(catalogue_inbox_prefix);
}

}  // namespace wirebird::protocol
