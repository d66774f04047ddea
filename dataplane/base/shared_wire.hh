#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/base/time.hh"

#include <atomic>
#include <cstdint>

namespace wirebird {

/// The link that all workers of a port share. Any thread may use it.
struct alignas(cache_line_bytes) shared_wire {
  explicit shared_wire(unsigned worker_count) noexcept : workers(worker_count) {}

  const unsigned workers;
  std::atomic<std::uint32_t> speed_mbps{0};     ///< 0: unknown
  std::atomic<instant> quiet_until{instant{}};  ///< until then, a worker has quiet clients
  std::atomic<instant> paced_until{instant{}};  ///< the same for clients that have stayed quiet
  /// When all send rings will be empty (net/send_limit.hh).
  alignas(cache_line_bytes) std::atomic<instant> free_at{instant{}};
  /// When the link will have brought what the windows admit (tcp/congestion/window_pacer.hh).
  alignas(cache_line_bytes) std::atomic<instant> reserved_until{instant{}};
};

}  // namespace wirebird
