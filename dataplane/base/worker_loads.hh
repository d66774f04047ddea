#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/base/time.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace wirebird {

/// What a connection is, as far as its listener or its dialler knows.
enum class connection_role : std::uint8_t { monitoring, client, leaf, gateway, route };

/// The recent load and the links of each worker, by which both transports place new connections.
/// steering/PLACEMENT.md has the rules. Any thread.
///
/// All accesses are relaxed. The values publish no other memory, and one that is stale or lost in a
/// race only leads to a worse choice.
class worker_loads {
 public:
  /// A worker without work reports nothing, so a report expires.
  static constexpr duration report_lifetime = std::chrono::milliseconds(500);
  /// The time in which the traffic of a new connection appears in the reports.
  static constexpr duration settling_time = std::chrono::milliseconds(200);
  /// A link that has been placed counts for at least this long while it is not open.
  static constexpr std::chrono::seconds link_opening_time{2};

  struct report {
    bool has_busy_connections = false;
    unsigned percent = 0;  ///< of its time that the worker had work
    std::size_t connections = 0;
    bool has_busy_links = false;
  };
  /// The open links of a worker.
  struct link_counts {
    std::size_t trunks = 0;  ///< routes, data connections, gateways and the storage engine
    std::size_t leaves = 0;

    [[nodiscard]] bool operator==(const link_counts&) const = default;
  };
  /// The workers that can serve a connection.
  struct candidates {
    unsigned first = 0;
    unsigned count = 0;
    /// Below this load, a worker keeps its new clients. With a value above 0, a diverted connection
    /// has a lasting cost.
    unsigned percent_min = 0;
    /// Connections that arrive together get different workers, before their traffic is known.
    bool spreads_bursts = false;
    std::uint64_t excluded = 0;  ///< workers that must not get a link, a bit each
  };

  explicit worker_loads(std::size_t workers) : workers_(workers) {}

  void publish(unsigned worker, const report&, instant now) noexcept;
  void publish_links(unsigned worker, const link_counts&) noexcept;
  /// Whether any worker's load is below this value.
  [[nodiscard]] bool has_worker_below(unsigned percent, instant now) const noexcept;

  // Clients.
  /// Whether the worker passes its turn because of its links. That is never true of more than half
  /// of the candidates. The other workers' cache lines are read only if this one has a link.
  [[nodiscard]] bool is_kept_for_links(unsigned worker, const candidates&,
                                       instant now) const noexcept;
  /// returns: `preferred`, unless it has busy connections and another worker has clearly less load.
  /// The other workers' cache lines are read only then, or to spread a burst.
  [[nodiscard]] unsigned choose(unsigned preferred, const candidates&, instant now) noexcept;

  // Links.
  /// Chooses the worker with the fewest links, and counts the new link there at once. `preferred`
  /// wins a tie if diversion has a cost. returns: nothing if the connection has to be placed like a
  /// client, because it is no link or because every worker has many leaf connections.
  [[nodiscard]] std::optional<unsigned> place_link(connection_role, unsigned preferred,
                                                   const candidates&, instant now) noexcept;
  /// The same for a connection that a peer has opened, which may be an expected data connection.
  [[nodiscard]] std::optional<unsigned> place_accepted_link(connection_role, unsigned preferred,
                                                            const candidates&,
                                                            instant now) noexcept;
  /// A link that was placed on this worker will not open.
  void withdraw_link(connection_role, unsigned worker) noexcept;
  /// A peer is about to dial a data connection again, and one of these workers has to get it.
  void expect_data_connection(const candidates&, instant now) noexcept;
  /// Whether the configuration lets a route have a connection on each worker.
  [[nodiscard]] bool routes_use_all_workers() const noexcept {
    return routes_use_all_workers_.load(std::memory_order_relaxed);
  }
  void set_connections_per_route(unsigned most) noexcept {
    routes_use_all_workers_.store(most >= workers_.size(), std::memory_order_relaxed);
  }

 private:
  /// One atomic word, so that two threads that place links at the same time see each other.
  struct alignas(std::uint64_t) link_tally {
    std::uint16_t open;
    std::uint16_t opening;
    std::uint32_t opening_until;  ///< in seconds of the clock

    [[nodiscard]] unsigned opening_at(instant now) const noexcept;
  };
  static_assert(std::atomic<link_tally>::is_always_lock_free);

  struct alignas(cache_line_bytes) entry {
    std::atomic<instant> reported_until{instant::min()};
    std::atomic<instant> busy_until{instant::min()};
    std::atomic<instant> links_busy_until{instant::min()};
    std::atomic<std::size_t> connections{0};
    std::atomic<link_tally> trunks{};
    std::atomic<link_tally> leaves{};
    std::atomic<unsigned> percent{0};
    std::atomic<unsigned> diverted{0};  ///< connections that it has received until `settled_at`
    std::atomic<instant> settled_at{instant::min()};
    std::atomic<instant> claimed_until{instant::min()};   ///< by a connection of a burst
    std::atomic<instant> expected_until{instant::min()};  ///< see expect_data_connection()

    [[nodiscard]] unsigned load(instant now) const noexcept;
    [[nodiscard]] unsigned unsettled(instant now) const noexcept;
    [[nodiscard]] bool has_links() const noexcept;
    [[nodiscard]] std::atomic<link_tally>& tally_of(connection_role role) noexcept {
      return role == connection_role::leaf ? leaves : trunks;
    }
  };
  struct link_choice {
    unsigned worker = 0;
    link_tally seen{};  ///< of the new link's role
  };

  [[nodiscard]] unsigned claim(unsigned preferred, const candidates&, instant now) noexcept;
  /// returns: the workers for which is_kept_for_links() is true, a bit each.
  [[nodiscard]] std::uint64_t kept_for_links(const candidates&, instant now) const noexcept;
  [[nodiscard]] link_choice best_for_link(connection_role, unsigned preferred, const candidates&,
                                          instant now) const noexcept;
  /// returns: false if the worker's links have changed since the choice.
  [[nodiscard]] bool count_opening(connection_role, link_choice, instant now) noexcept;

  std::vector<entry> workers_;
  std::atomic<bool> routes_use_all_workers_{false};
};

}  // namespace wirebird
