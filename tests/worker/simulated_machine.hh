#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/link.hh"
#include "dataplane/tcp/stack.hh"
#include "tests/sim/clock.hh"
#include "tests/sim/lan.hh"
#include "tests/sim/work_clock.hh"

#include <cstddef>

namespace wirebird::worker {

/// A machine for simulated clients, with its own link and TCP stack.
struct simulated_machine {
  simulated_machine(const sim::clock&, sim::lan&, unsigned number, std::size_t frame_count = 4096);
  void iterate(instant now);
  [[nodiscard]] bool has_work() const {
    return tasks.has_work() || tcp.owes_segments() || link.has_queued();
  }

  ip_address address;  ///< of IPv6 for an odd number
  plain_frame_pool frames;
  arena memory{std::size_t{64} << 20};
  random dice;
  timer_wheel wheel;
  sim::lan::port& port;
  net::link link;
  sim::scheduler tasks;
  tcp::stack tcp;
};

}  // namespace wirebird::worker
