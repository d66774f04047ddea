#include "control/config/accounts/fields.hh"

#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"

namespace wirebird::config {

std::optional<std::int64_t> percentage_of(const value& from) {
  if (const auto* const number = from.as<std::int64_t>()) return *number;
  const auto* const written = from.as<std::string>();
  if (written == nullptr) return std::nullopt;
  std::string_view digits = *written;
  if (digits.ends_with('%')) digits.remove_suffix(1);
  if (digits.starts_with('+')) digits.remove_prefix(1);
  return parse_number<std::int64_t>(digits);
}

bool is_publish_subject(std::string_view subject) noexcept {
  return protocol::is_valid_pattern(subject) && !protocol::has_wildcard(subject);
}

}  // namespace wirebird::config
