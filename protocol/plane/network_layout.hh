#pragma once

#include "protocol/plane/memory_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>

/// The rows of the sections `lossy_clients`, `devices`, `gateways` and `network_entries`
/// (memory_layout.hh). IPv4 addresses have their mapped form, and times are of the monotonic clock.
namespace wirebird::protocol::plane {

/// A client whose connection keeps losing packets. Each worker writes its rows once a second.
struct lossy_client_row {
  std::uint64_t cid;  ///< 0: the row is unused
  /// The share of the client's data that arrives behind a gap; 0 if that direction is healthy.
  float incoming_percent;
  float outgoing_percent;  ///< likewise, of the data to the client that is retransmitted
  std::uint64_t port;
  std::array<std::uint8_t, 16> address;
  row_text<159> name;
};
static_assert(sizeof(lossy_client_row) == 200);

/// One worker's TCP/IP stack, as of the last refresh. A worker without a NIC writes none.
struct device_row {
  row_text<127> name;  ///< as the log has it
  std::array<std::uint8_t, 6> mac;
  std::uint16_t mtu;
  std::uint32_t first_worker;  ///< the same in the rows of all workers of this NIC
  std::uint32_t half_open;
  std::uint32_t time_wait;
  std::uint32_t gateway_rows;
  std::uint32_t entry_rows;      ///< as of the last refresh that wanted them
  std::uint32_t routes_missing;  ///< beyond route_rows_max
};
static_assert(sizeof(device_row) == 160);

enum class entry_kind : std::uint8_t { address, route, neighbour, gateway };

/// Each kind of entry has its own states.
enum class entry_state : std::uint8_t {
  // Of an address: which party answers ARP and neighbour discovery for it.
  own_address,
  shared_address,
  virtual_address,
  // Of a route: where it comes from.
  connected,
  configured,
  learned,
  advertised,
  // Of a neighbour. A gateway is resolving, reachable or unreachable.
  resolving,
  reachable,
  stale,
  probing,
  unreachable,
};

struct network_entry {
  entry_kind kind;
  entry_state state;
  std::uint8_t prefix_length;  ///< of an address or a route
  std::uint8_t drops_packets;  ///< 1: the route is a black hole
  std::uint32_t reserved;
  std::array<std::uint8_t, 16> address;
  std::array<std::uint8_t, 16> gateway;  ///< of a route; zeros: the network is on the link
  std::array<std::uint8_t, 6> mac;       ///< of a neighbour or gateway; zeros: unknown
  std::uint16_t padding;
  std::int64_t since_ns;  ///< of the last answer, or of the failure of a resolution; 0: neither
};
static_assert(sizeof(network_entry) == 56);

/// Rows of each worker.
inline constexpr std::size_t lossy_client_rows = 64;
inline constexpr std::size_t gateway_rows_max = 80;
inline constexpr std::size_t route_rows_max = 1024;
/// All addresses with their networks, the default routes, route_rows_max, and all neighbours.
inline constexpr std::size_t network_entry_rows = 22 * 1024;

}  // namespace wirebird::protocol::plane
