#pragma once

#include "control/commands/command_line.hh"

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

/// Fields of a server's JSON. One that is missing or has another type reads as empty.
namespace wirebird::commands {

[[nodiscard]] inline const boost::json::value* field_of(const boost::json::value& of,
                                                        std::string_view key) {
  return of.is_object() ? of.get_object().if_contains(key) : nullptr;
}

[[nodiscard]] inline std::string text_in(const boost::json::value& of, std::string_view key) {
  const boost::json::value* const found = field_of(of, key);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

/// The same, safe for a terminal.
[[nodiscard]] inline std::string shown_text(const boost::json::value& of, std::string_view key) {
  return terminal_text(text_in(of, key));
}

[[nodiscard]] inline std::uint64_t count_in(const boost::json::value& of, std::string_view key) {
  const boost::json::value* const found = field_of(of, key);
  boost::system::error_code no_count;
  return found != nullptr ? found->to_number<std::uint64_t>(no_count) : 0;
}

[[nodiscard]] inline bool flag_in(const boost::json::value& of, std::string_view key) {
  const boost::json::value* const found = field_of(of, key);
  return found != nullptr && found->is_bool() && found->get_bool();
}

[[nodiscard]] inline boost::json::value member_in(const boost::json::value& of,
                                                  std::string_view key) {
  const boost::json::value* const found = field_of(of, key);
  return found != nullptr ? *found : boost::json::value();
}

[[nodiscard]] inline boost::json::array list_in(const boost::json::value& of,
                                                std::string_view key) {
  const boost::json::value* const found = field_of(of, key);
  return found != nullptr && found->is_array() ? found->get_array() : boost::json::array();
}

}  // namespace wirebird::commands
