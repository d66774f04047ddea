#pragma once

#include "control/config/rows/reading.hh"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

/// Fields that Wirebird checks for their type and passes on to the storage engine.
namespace wirebird::config {

struct passed_field {
  enum class type : std::uint8_t { size, number, boolean, text, duration, block, any };
  std::string_view names;
  type expected;
  /// Of a block: the names of its fields at any depth, which tell them from its variables.
  std::string_view inner_names{};
};

/// Adds the entry to `into` under the first of its names, or reports it as unknown or mistyped.
void pass_field(reading&, const entry&, std::span<const passed_field> known, map& into);

/// Reads a number of bytes: an integer, or a text such as "10G". -1 after an error.
[[nodiscard]] std::int64_t read_storage_size(reading&, const entry&);

/// Appends a field to a block that is being made.
template <typename Content>
void put(map& fields, std::string key, Content content) {
  fields.push_back({std::move(key), {std::move(content), {}, false}});
}

}  // namespace wirebird::config
