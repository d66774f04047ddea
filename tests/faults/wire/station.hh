#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "perf/load/wire/open_files.hh"

#include <array>
#include <cstdint>
#include <string>

namespace wirebird::faults {

/// The kernel's end of the wire that leads to `broker`. throws: std::runtime_error.
[[nodiscard]] std::string device_towards(const std::string& broker);
/// The address of host `number` in the broker's network of 256.
[[nodiscard]] std::string neighbour_of(const std::string& broker, unsigned number);
/// Runs a shell command in the network of this thread. throws: std::runtime_error when it fails.
void run_command(const std::string& command);

/// One more Ethernet host on the broker's wire: a packet socket that receives the frames for `mac`
/// and for all. One thread at a time.
class station {
 public:
  static constexpr mac_address mac{{0x02, 0, 0, 0, 0, 0x77}};

  /// throws: std::runtime_error.
  explicit station(const std::string& broker);

  /// A frame that finds no room is lost.
  void send(byte_view frame) const;
  /// returns: the next frame, valid until the next call; empty when there is none.
  [[nodiscard]] byte_view receive();
  [[nodiscard]] int descriptor() const { return socket_.number(); }

 private:
  load::descriptor socket_;
  std::array<std::uint8_t, 2048> frame_{};
};

}  // namespace wirebird::faults
