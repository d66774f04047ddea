// Reads values from the JSON of a peer, off the packet path.
//
// A `path` is a JSON pointer, such as /config/max_msgs, and the empty path is the value itself. A
// value that is missing or has another type reads as empty, so no document makes a function throw.
#pragma once

#include <cmath>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

namespace wirebird {

/// returns: null for a malformed text.
[[nodiscard]] inline boost::json::value json_or_null(std::string_view text) {
  boost::system::error_code malformed;
  return boost::json::parse(text, malformed);
}

/// returns: a part of `root`, or null.
[[nodiscard]] inline const boost::json::value& json_at(const boost::json::value& root,
                                                       std::string_view path) noexcept {
  static const boost::json::value none;
  boost::system::error_code missing;
  const boost::json::value* const found = root.find_pointer(path, missing);
  return found != nullptr ? *found : none;
}

/// returns: a part of `root`, or an empty array.
[[nodiscard]] inline const boost::json::array& list_at(const boost::json::value& root,
                                                       std::string_view path = {}) noexcept {
  static const boost::json::array none;
  const boost::json::array* const found = json_at(root, path).if_array();
  return found != nullptr ? *found : none;
}

// The results would refer to a temporary value.
void json_at(const boost::json::value&&, std::string_view) = delete;
void list_at(const boost::json::value&&, std::string_view = {}) = delete;

[[nodiscard]] inline std::string text_at(const boost::json::value& root, std::string_view path = {},
                                         std::size_t bytes_max = std::string::npos) {
  const boost::json::string* const found = json_at(root, path).if_string();
  return found != nullptr ? std::string(found->subview(0, bytes_max)) : std::string();
}

/// This bounds the memory of texts that are kept. JetStream allows names of 255 bytes.
inline constexpr std::size_t json_name_bytes_max = 256;

[[nodiscard]] inline std::string name_at(const boost::json::value& root,
                                         std::string_view path = {}) {
  return text_at(root, path, json_name_bytes_max);
}

/// returns: `otherwise` unless the value is a whole number in the range of the type.
template <std::integral Number = std::uint64_t>
[[nodiscard]] Number number_at(const boost::json::value& root, std::string_view path = {},
                               std::type_identity_t<Number> otherwise = 0) noexcept {
  const boost::json::value& found = json_at(root, path);
  // A larger double is not exact, and Boost's conversion of 2^63 and 2^64 is undefined.
  if (found.is_double() && std::abs(found.get_double()) > 0x1p53) return otherwise;
  boost::system::error_code unfit;
  const auto number = found.to_number<Number>(unfit);
  return unfit ? otherwise : number;
}

[[nodiscard]] inline bool flag_at(const boost::json::value& root, std::string_view path) noexcept {
  return json_at(root, path) == true;
}

}  // namespace wirebird
