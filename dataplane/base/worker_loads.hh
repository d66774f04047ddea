#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/base/time.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird {

/// The recent load of each worker, by which both transports place new connections. Any thread.
///
/// All accesses are relaxed. The values publish no other memory, and one that is stale or lost in a
/// race only leads to a worse choice.
class worker_loads {
 public:
  /// A worker without work reports nothing, so a report expires.
  static constexpr duration report_lifetime = std::chrono::milliseconds(500);
  /// The time in which the traffic of a new connection appears in the reports.
  static constexpr duration settling_time = std::chrono::milliseconds(200);

  struct report {
    bool has_busy_connections = false;
    unsigned percent = 0;  ///< of its time that the worker had work
    std::size_t connections = 0;
  };
  /// The workers that can serve a connection.
  struct candidates {
    unsigned first = 0;
    unsigned count = 0;
    unsigned percent_min = 0;  ///< below this load, a worker keeps its new connections
    /// Connections that arrive together get different workers, before their traffic is known.
    bool spreads_bursts = false;
  };

  explicit worker_loads(std::size_t workers) : workers_(workers) {}

  void publish(unsigned worker, const report&, instant now) noexcept;
  /// returns: `preferred`, unless it has busy connections and another worker has clearly less load.
  /// The other workers' cache lines are read only then, or to spread a burst.
  [[nodiscard]] unsigned choose(unsigned preferred, const candidates&, instant now) noexcept;

 private:
  struct alignas(cache_line_bytes) entry {
    std::atomic<instant> reported_until{instant::min()};
    std::atomic<instant> busy_until{instant::min()};
    std::atomic<unsigned> percent{0};
    std::atomic<std::size_t> connections{0};
    std::atomic<instant> settled_at{instant::min()};
    std::atomic<unsigned> diverted{0};  ///< connections that it has received until `settled_at`
    std::atomic<instant> claimed_until{instant::min()};  ///< by a connection of a burst

    [[nodiscard]] unsigned load(instant now) const noexcept;
    [[nodiscard]] unsigned unsettled(instant now) const noexcept;
  };

  [[nodiscard]] unsigned claim(unsigned preferred, const candidates&, instant now) noexcept;

  std::vector<entry> workers_;
};

}  // namespace wirebird
