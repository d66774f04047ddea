#pragma once

#include "control/config/rows/reading.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Helpers that the readers of an account's parts share.
namespace wirebird::config {

/// returns: the value if it has this type. If not, reports `expectation` and the actual type.
template <typename Type>
[[nodiscard]] const Type* expect_type(reading& to, const value& from,
                                      std::string_view expectation) {
  const Type* const found = from.as<Type>();
  if (found == nullptr)
    to.error(from.where, std::string(expectation) + ", got " + std::string(type_name(from)));
  return found;
}

/// Reads `50` and `"50%"` alike. returns: nothing for any other value.
[[nodiscard]] std::optional<std::int64_t> percentage_of(const value&);

/// A subject without wildcards and white space.
[[nodiscard]] bool is_publish_subject(std::string_view) noexcept;

}  // namespace wirebird::config
