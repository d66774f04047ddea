#pragma once

#include "dataplane/base/time.hh"
#include "protocol/plane/network_layout.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::worker {

struct port_path;

/// One worker's first row of the sections of protocol/plane/network_layout.hh.
struct network_area {
  std::uint8_t* device = nullptr;
  std::uint8_t* gateways = nullptr;
  std::uint8_t* entries = nullptr;
};

/// Copies the state of a worker's TCP/IP stack into the memory that wirebird-control reads, when a
/// refresh asks for it. On the worker's thread.
class network_writer {
 public:
  /// The memory outlives the worker.
  explicit network_writer(const network_area& share) noexcept : share_(share) {}

  /// Begins the list of neighbours. `with_routes`: and of addresses and routes, which are the same
  /// on all workers of a NIC.
  void begin_list(const port_path&, bool with_routes, instant now) noexcept;
  [[nodiscard]] bool is_listing() const noexcept { return routes_left_ + places_left_ > 0; }
  /// Adds a bounded number of entries to the list.
  void continue_list(const port_path&, instant now) noexcept;
  /// Writes the device and its gateways, and publishes the length of the list.
  void write_device(const port_path&) const noexcept;

 private:
  void add(const protocol::plane::network_entry&) noexcept;

  network_area share_;
  std::size_t routes_left_ = 0;
  std::size_t places_left_ = 0;  ///< of the neighbour table
  std::uint32_t entry_rows_ = 0;
};

}  // namespace wirebird::worker
