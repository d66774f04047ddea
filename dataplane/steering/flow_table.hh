#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_observer.hh"
#include "dataplane/base/worker_loads.hh"
#include "dataplane/steering/flow_director.hh"
#include "dataplane/steering/rss_votes.hh"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace wirebird::steering {

/// Records which worker of a port owns each bucket of hash values, and chooses the owner when a SYN
/// arrives for an unused bucket. Any worker may call it, and none waits for another.
///
/// One atomic word holds the whole state of a bucket, so no change depends on the order of two
/// locations. The owner is stored before the SYN enters a lane or is answered, and so before any
/// worker can receive the peer's next segment.
class flow_table final : public flow_observer {
 public:
  static constexpr std::uint32_t buckets = 1U << 16;
  /// A bucket keeps its owner for this long after a SYN, which may wait in a lane before TCP has
  /// it.
  static constexpr duration reservation_time = std::chrono::seconds(10);
  /// The load from which a worker diverts a connection whose frames it must then copy for good.
  static constexpr unsigned copying_percent_min = 75;

  struct options {
    worker_loads::candidates workers;
    /// Workers take new connections in turn, because the home worker is no cheaper than another.
    bool takes_turns = false;
    /// Connections from this port on stay on their home worker, so every worker can always dial.
    std::uint16_t dialling_port_first = 0;
    std::function<instant()> clock;    ///< read only for new connections
    const rss_votes* votes = nullptr;  ///< set if the RSS table follows the traffic
  };

  /// The director and the loads outlive the table.
  flow_table(const flow_director&, worker_loads&, options);

  /// Before the workers start. A SYN to a port without a listener changes no bucket.
  void add_listener(std::uint16_t port, connection_role);

  /// requires: way.has_hash. returns: the worker that gets the frame.
  [[nodiscard]] unsigned owner_of(const direction& way) noexcept {
    WIREBIRD_ASSERT(way.has_hash);
    if (way.local_port >= options_.dialling_port_first) return way.worker;
    if (way.is_syn) [[unlikely]]
      return place(way);
    return bucket_of(way.hash).load(std::memory_order_acquire).owner;
  }

  void on_flow_added(const endpoint& remote, const endpoint& local) noexcept override;
  void on_flow_removed(const endpoint& remote, const endpoint& local) noexcept override;
  void on_cookie_sent(const endpoint& remote, const endpoint& local,
                      instant valid_until) noexcept override;

 private:
  struct alignas(std::uint64_t) bucket {
    std::uint32_t owner : 6;
    std::uint32_t flows : 26;
    std::uint32_t reserved_until;  ///< in seconds of the clock

    [[nodiscard]] bool is_unused(instant now) const noexcept;
    void reserve(instant until) noexcept;
    void give_to(unsigned worker) noexcept { owner = worker & 63U; }
  };
  static_assert(std::atomic<bucket>::is_always_lock_free);

  struct listener {
    std::atomic<unsigned> turn{0};
    connection_role role = connection_role::client;
  };

  [[nodiscard]] std::atomic<bucket>& bucket_of(std::uint32_t hash) noexcept {
    return buckets_[hash % buckets];
  }
  /// Applies `change` atomically. returns: the new state.
  template <typename Change>
  bucket update(std::uint32_t hash, Change change) noexcept;
  [[nodiscard]] unsigned place(const direction&) noexcept;
  [[nodiscard]] unsigned choose(listener&, const direction&, instant now) noexcept;
  /// returns: the worker that a client gets unless that is busy. `step` counts the workers that
  /// have been passed over for this connection.
  [[nodiscard]] unsigned first_choice(listener&, const direction&, unsigned step) noexcept;

  const flow_director& director_;
  worker_loads& loads_;
  options options_;
  std::vector<std::atomic<bucket>> buckets_;
  std::map<std::uint16_t, listener> listeners_;
};

}  // namespace wirebird::steering
