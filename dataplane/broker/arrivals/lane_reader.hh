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
              link_table& lanes, const fanout& fanouts, arrived_messages& messages) noexcept
      : flow_(flow),
        interest_(interest),
        linked_(linked),
        routes_(routes),
        lanes_(lanes),
        fanouts_(fanouts),
        messages_(messages) {}

  /// Runs before this worker's clients are read. returns: whether there was any record.
  bool receive(instant now) { return !lanes_.all.empty() && receive_from_all(now); }

  leaf_join_listener* leaf_joins = nullptr;
  route_signal_listener* route_signals = nullptr;

 private:
  /// Bytes of records taken from one lane per iteration: as much as a transport reads at a time, so
  /// that the resulting output leaves in few system calls. A short record takes as long as one of
  /// `record_cost_bytes`.
  static constexpr std::size_t taken_bytes_per_turn = std::size_t{256} * 1024;
  static constexpr std::size_t record_cost_bytes = 512;
  /// Each lane gets so far even after the budget of the fan-outs is used up.
  static constexpr std::size_t taken_bytes_min = std::size_t{16} * 1024;
  /// Searches of the subject table for the messages of one lane per iteration: about 0.1 ms.
  static constexpr std::uint64_t searches_per_turn = 256;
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
  const fanout& fanouts_;
  arrived_messages& messages_;
};

}  // namespace wirebird::broker
