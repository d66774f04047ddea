#pragma once

#include "dataplane/port/eal.hh"
#include "dataplane/steering/steered_queue.hh"
#include "dataplane/worker/worker.hh"
#include "perf/counts/broker_in_memory.hh"
#include "perf/nic/memory_nic.hh"
#include "perf/nic/settings.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

namespace wirebird::bench {

/// Workers as the server sets them up, each on a queue of the NIC in memory, all in one thread.
class server {
 public:
  struct core {
    stepping_clock clock;
    shared_wire wire{1};  ///< not shared, because the workers' clocks are unrelated
    std::optional<worker::worker> self;
    std::optional<memory_nic> nic;
    std::optional<steering::steered_queue> steered;
  };

  server(const settings&, instant start);

  [[nodiscard]] std::deque<core>& cores() noexcept { return cores_; }
  /// The worker that gets a client with this port.
  [[nodiscard]] unsigned worker_of(std::uint16_t client_port) const noexcept;
  static void iterate(core&, instant now, bool is_measured);

 private:
  std::unique_ptr<port::eal> eal_;
  steering::flow_director director_;
  crossing::mesh mesh_;
  steering::frame_mesh lanes_;
  broker::options rules_;
  protocol::server_info identity_;
  broker::silent silent_;
  std::deque<core> cores_;
};

}  // namespace wirebird::bench
