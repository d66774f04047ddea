#pragma once

#include "dataplane/base/flow_limits.hh"
#include "dataplane/crossing/mesh.hh"
#include "tests/broker/world.hh"

#include <cstddef>

namespace wirebird::broker {

/// Two brokers and the lanes between them, run by one thread in the order that the test chooses.
class worker_pair {
 protected:
  explicit worker_pair(const world_options& both, std::size_t lane_bytes = lane_capacity_bytes,
                       std::size_t detached_bytes = 0)
      : lanes(2, lane_bytes, detached_bytes), here(at(0, both)), there(at(1, both)) {}
  ~worker_pair() {
    here.broker_->shutdown(here.now);
    there.broker_->shutdown(there.now);
    settle();
  }
  world_options at(unsigned worker, world_options given) {
    given.place = lanes.peers_of(worker);
    given.ids = &ids;
    return given;
  }
  void settle() {
    for (int i = 0; i < 10; ++i) {
      here.settle();
      there.settle();
    }
  }
  counted_ids ids;
  crossing::mesh lanes;
  world here;
  world there;
};

class two_workers : public testing::Test, protected worker_pair {
 protected:
  explicit two_workers(const options& rules = {}, std::size_t lane_bytes = lane_capacity_bytes)
      : worker_pair({.rules = rules}, lane_bytes) {}
};

}  // namespace wirebird::broker
