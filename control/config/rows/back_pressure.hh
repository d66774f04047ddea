#pragma once

#include "control/config/rows/types.hh"

#include <optional>

/// The option `back_pressure` of `leafnodes` and `gateway`. It is true by default, and the broker
/// needs to know whether the file has set it (protocol/broker_options.hh).
namespace wirebird::config {

inline void read_back_pressure(reading& to, const entry& one, std::optional<bool>& field) {
  if (const auto truth = to.boolean(one.content)) field = truth;
}

[[nodiscard]] inline value back_pressure_value(std::optional<bool> set) {
  return value{set.value_or(true)};
}

template <auto... Path>
inline constexpr custom<read_back_pressure, back_pressure_value, Path...> as_back_pressure(
    "boolean", flag_kind::boolean);

}  // namespace wirebird::config
