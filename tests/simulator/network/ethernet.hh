#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "tests/simulator/network/timeline.hh"
#include "tests/simulator/options.hh"

#include <array>
#include <deque>

namespace wirebird::simulator {

class nic;

/// One frame on its way between two NICs.
struct wire_frame {
  [[nodiscard]] mutable_bytes bytes() { return {data.data(), size}; }

  std::uint32_t size = 0;
  std::array<std::uint8_t, 1514> data;
};

/// Hosts are numbered from 1, and the number is the last byte of each of their addresses.
[[nodiscard]] ip_address address_of(std::uint8_t host, bool is_ipv6 = false);

/// The switch that joins all NICs.
class ethernet {
 public:
  /// One end of a TCP connection whose frames the switch discards.
  struct cut_end {
    endpoint local;
    endpoint remote;
    bool gets_resets;  ///< otherwise only a timeout tells this end
  };

  explicit ethernet(timeline& time) : time_(time) {}

  /// returns: the host's number.
  std::uint8_t attach(nic&);
  [[nodiscard]] wire_frame& allocate();
  void release(wire_frame& done) { free_.push_back(&done); }
  void drop(wire_frame&);
  /// Takes a frame that reaches the switch at the given time.
  void forward(wire_frame&, instant arrival);
  [[nodiscard]] duration longest_delay() const;

  wire_faults faults;
  unsigned pending_cuts = 0;  ///< the next links that carry payload are cut
  std::vector<cut_end> cuts;
  instant last_drop{};
  std::uint64_t digest = 0;  ///< of the times and bytes of all frames

 private:
  void deliver(wire_frame&, nic& to, instant arrival);
  [[nodiscard]] bool is_cut(wire_frame&, instant arrival);
  void send_reset(const wire_frame& segment, bool to_sender, instant arrival);

  timeline& time_;
  std::vector<nic*> nics_;
  std::deque<wire_frame> frames_;
  std::vector<wire_frame*> free_;
};

}  // namespace wirebird::simulator
