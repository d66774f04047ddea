#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

/// Reads the JSON of another server. A value that is missing or has another type reads as empty.
namespace wirebird::control::peer_json {

/// Longer texts are cut.
inline constexpr std::size_t name_bytes_max = 256;

inline boost::json::value parsed(std::string_view document) {
  boost::system::error_code ignored;
  return boost::json::parse(document, ignored);
}

inline const boost::json::value& member(const boost::json::value& of, std::string_view key) {
  static const boost::json::value missing;
  const auto* const found = of.is_object() ? of.get_object().if_contains(key) : nullptr;
  return found != nullptr ? *found : missing;
}

inline const boost::json::array& elements(const boost::json::value& of) {
  static const boost::json::array none;
  return of.is_array() ? of.get_array() : none;
}

inline std::string text(const boost::json::value& of) {
  return of.is_string() ? std::string(of.get_string().subview(0, name_bytes_max)) : "";
}

/// returns: 0 for a negative number.
inline std::uint64_t number(const boost::json::value& of) {
  boost::system::error_code ignored;
  return of.to_number<std::uint64_t>(ignored);
}

inline bool is_true(const boost::json::value& of) {
  return of.is_bool() && of.get_bool();
}

}  // namespace wirebird::control::peer_json
