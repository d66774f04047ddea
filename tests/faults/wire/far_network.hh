#pragma once

#include "tests/faults/wire/station.hh"
#include "tests/sim/transit.hh"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

namespace wirebird::faults {

/// A network namespace of its own behind a bad path to the broker: a thread carries frames between
/// its TAP device and the broker's wire, and does to IP packets what the simulations do. The probe
/// does not take this path. Main thread. throws: std::runtime_error.
class far_network {
 public:
  far_network(const std::string& broker, std::uint64_t seed);

  /// Sockets that `action` makes stay in that network.
  void inside(const std::function<void()>& action) const;
  void set_faults(const sim::faults& to_broker, const sim::faults& from_broker);
  /// Waits until the path has carried nothing for a while, last ACKs and their repetitions too.
  void drain() const;

 private:
  struct direction {
    sim::transit way;
    sim::faults how;
  };

  void run(const std::stop_token&);
  void carry(direction&, byte_view frame, instant now);

  station wire_;
  load::descriptor home_;
  load::descriptor far_;
  load::descriptor device_;
  random dice_;
  std::mutex mutex_;  ///< for the directions
  direction to_broker_;
  direction from_broker_;
  std::atomic<unsigned> idle_turns_{0};  ///< of a millisecond or more
  std::jthread thread_;
};

}  // namespace wirebird::faults
