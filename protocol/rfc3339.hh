#pragma once

#include <chrono>
#include <string>

namespace wirebird::protocol {

/// returns: the time in UTC as RFC 3339 has it, with as many decimals as it needs. Each
/// request through an import with `share` has such a time, and cctz::format() is slower.
[[nodiscard]] std::string rfc3339_time(std::chrono::nanoseconds since_1970);

}  // namespace wirebird::protocol
