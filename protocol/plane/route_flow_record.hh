#pragma once

#include <cstdint>

namespace wirebird::protocol::plane {

/// A connection between two Wirebird servers that have agreed on FLOW; all zero otherwise.
struct route_flow_record {
  std::uint64_t route;  ///< differs from the row's id for a data connection
  std::uint64_t window_bytes;
  std::uint64_t window_waits;
  std::uint64_t waits_sent;
  std::uint64_t waits_received;
  std::uint32_t worker;
  std::uint16_t is_confirmed;  ///< 0 or 1, like the next
  std::uint16_t is_silent;
};

}  // namespace wirebird::protocol::plane
