#pragma once

#include "control/config/rows/reading.hh"

#include <cstdint>
#include <string>
#include <utility>

/// Fields that Wirebird checks for their type and passes on to the storage engine.
namespace wirebird::config {

enum class passed_type : std::uint8_t { size, number, boolean, text, time, block, any };

/// Adds the entry to `into` under the first name of its option, and reports a wrong type.
void pass_field(reading&, const entry&, passed_type, map& into);

/// Reads a number of bytes: an integer, or a text such as "10G". -1 after an error.
[[nodiscard]] std::int64_t read_storage_size(reading&, const entry&);

/// Appends a field to a block that is being made.
template <typename Content>
void put(map& fields, std::string key, Content content) {
  fields.push_back({std::move(key), {std::move(content)}});
}

}  // namespace wirebird::config
