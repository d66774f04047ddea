#pragma once

#include "dataplane/base/flow_limits.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/steering/steered_queue.hh"
#include "dataplane/worker/worker.hh"
#include "tests/sim/clock.hh"
#include "tests/sim/lan.hh"
#include "tests/sim/memory_queue.hh"
#include "tests/sim/work_clock.hh"
#include "tests/worker/loopback.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::worker {

/// Whole workers that share one port of a simulated Ethernet, in virtual time. The port has one
/// queue: the first worker reads it and passes frames to the others.
class simulated_workers {
 public:
  /// Where a client with this address finds them: they have one of each family.
  [[nodiscard]] static endpoint address_for(const ip_address& client);

  struct options {
    std::uint64_t seed = 1;
    unsigned count = 2;
    std::size_t lane_bytes = lane_capacity_bytes;
    std::size_t frames = 4096;  ///< of each worker
    broker::options rules;
    std::uint8_t host = 1;  ///< the last byte of their addresses
  };
  simulated_workers(const options&, const sim::clock&, sim::lan&);

  [[nodiscard]] std::size_t size() const { return workers_.size(); }
  [[nodiscard]] worker& operator[](std::size_t at) { return *workers_[at]; }
  [[nodiscard]] const worker& operator[](std::size_t at) const { return *workers_[at]; }
  [[nodiscard]] ip_address address() const { return address_; }
  [[nodiscard]] std::size_t owner_of(const endpoint& remote, const endpoint& local) const {
    return director_.worker_of(remote, local);
  }
  /// One iteration. returns: whether there is more to do at once.
  [[nodiscard]] bool iterate(std::size_t at, instant now);

  /// The two steps in which threads of workers end. First, after which everything has to settle...
  void shut_down(instant now);
  /// ...and second; it expects that no frame, block or timer is in use.
  void end();

 private:
  ip_address address_;
  broker::options rules_;
  sim::work_clock work_;
  protocol::server_info identity_;
  counting_ids ids_;
  silent_events events_of_log_;
  crossing::mesh between_;
  steering::flow_director director_;
  steering::frame_mesh frames_between_;
  std::vector<std::unique_ptr<plain_frame_pool>> pools_;
  std::vector<std::unique_ptr<testing::memory_queue>> without_queue_;
  std::vector<std::unique_ptr<steering::steered_queue>> views_;
  std::vector<std::unique_ptr<worker>> workers_;
};

}  // namespace wirebird::worker
