#pragma once

#include <atomic>
#include <cstddef>

namespace wirebird::broker {

/// Estimated heap memory of the subscriptions of all clients of a server. Each worker adds its part
/// through a link_reserve. Any thread.
struct subscription_totals {
  std::atomic<std::size_t> held_bytes{0};     ///< as the clients are charged
  std::atomic<std::size_t> subject_bytes{0};  ///< one copy of each worker's distinct subjects
};

}  // namespace wirebird::broker
