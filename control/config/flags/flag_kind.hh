#pragma once

#include <cstdint>

namespace wirebird::config {

/// What a flag takes on the command line.
enum class flag_kind : std::uint8_t {
  boolean,  ///< stands alone or takes `=true|false`
  number,   ///< as Go reads it: `10`, `0x1f`, `1_000`
  size,     ///< as a file has it: `10`, `512MB`, `1G`
  text,
};

}  // namespace wirebird::config
