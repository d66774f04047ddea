#pragma once

#include "dataplane/broker/arrivals/arrived_messages.hh"
#include "dataplane/broker/peers/route_table.hh"
#include "dataplane/broker/peers/worker_links.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Hears of the leaf nodes that join other workers.
class leaf_join_listener {
 public:
  /// `identity` is equal for duplicate connections.
  virtual void on_leaf_joined(std::uint64_t link, std::string_view identity, instant now) = 0;

 protected:
  ~leaf_join_listener() = default;
};

class route_signal_listener {
 public:
  virtual void on_signal(const crossing::route_signal&, instant now) = 0;

 protected:
  ~route_signal_listener() = default;
};

/// Takes the records off the lanes from other workers and applies them. One worker.
class lane_reader {
 public:
  lane_reader(flow_state& flow, subscriptions& interest, link_interest& linked, route_table& routes,
              link_table& lanes, stream::scheduler& tasks, arrived_messages& messages) noexcept
      : flow_(flow),
        interest_(interest),
        linked_(linked),
        routes_(routes),
        lanes_(lanes),
        tasks_(tasks),
        messages_(messages) {}

  /// Runs before this worker's clients are read. returns: whether there was any record.
  bool receive(instant now) { return !lanes_.all.empty() && receive_from_all(now); }

  leaf_join_listener* leaf_joins = nullptr;
  route_signal_listener* route_signals = nullptr;

 private:
  /// Bytes of records between two readings of the clock. A short record takes as long as one of
  /// `record_cost_bytes`.
  static constexpr std::size_t bytes_per_step = std::size_t{16} * 1024;
  static constexpr std::size_t record_cost_bytes = 512;
  /// An eighth of a lane still holds enough for full writes to the subscribers of a wide fan-out.
  static constexpr unsigned congestion_max = 3;

  bool receive_from_all(instant now);
  bool receive_from(worker_link&, instant now);
  /// returns: false if the lane has stalled within the record, which then has to be read again.
  [[nodiscard]] bool apply(worker_link&, byte_view record, instant now);
  void on_link_interest(unsigned worker, const crossing::link_interest&);
  void on_backpressure(const crossing::backpressure&, instant now);
  void on_pace(const crossing::pace&, instant now);

  flow_state& flow_;
  subscriptions& interest_;
  link_interest& linked_;
  route_table& routes_;
  link_table& lanes_;
  stream::scheduler& tasks_;
  arrived_messages& messages_;
};

}  // namespace wirebird::broker
