#pragma once

#include "dataplane/base/frame.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

struct rte_eth_conf;
struct rte_eth_dev_info;

namespace wirebird::port {

/// Receive side scaling: the device hashes the addresses and ports of a packet and looks up the
/// queue in a table, so that a connection stays on one queue. Main thread.

/// The hash's key; a device takes as much of its beginning as it has room for. Not made to be
/// symmetric: a server sees one direction only.
using rss_key = std::array<std::uint8_t, 52>;

/// Asks for a hash over TCP's four-tuple where the device can do that. `key` stays as long as
/// `wanted`. returns: whether it can.
bool ask_for_rss(rte_eth_conf& wanted, const rte_eth_dev_info& can, const rss_key& key) noexcept;

/// The Toeplitz key of a device, and the worker for each value of the hash's low bits.
struct rss_layout {
  rss_key key{};
  std::vector<std::uint16_t> table{};  ///< its size is a power of two; empty: unknown
  bool is_writable = false;            ///< the table can change while the device carries traffic
};

/// What a started device does about flows.
struct spread {
  rss_layout layout;
  std::string fault;  ///< what is wrong, or empty
};

/// Spreads the table evenly over the workers, of which the first `queues` have a queue, and reads
/// back what the started device has made of it and of the key: devices are known that take a table
/// and ignore it.
[[nodiscard]] spread spread_over_queues(std::uint16_t device, std::uint16_t queues,
                                        unsigned workers, const rss_key& key);

/// Sets the queue of each entry. returns: whether the device has accepted the table.
[[nodiscard]] bool write_rss_table(std::uint16_t device, std::span<const std::uint16_t> queues);

/// The table that mlx5 makes for a flow rule, by repeating the rule's queues.
[[nodiscard]] rss_layout layout_of_flow_rules(std::uint16_t device, unsigned queues,
                                              const rss_key& key);

/// The hash that the device has computed for a received frame; on the worker's thread.
/// returns: nothing if the driver reports none, or if a device may not have found the TCP header.
[[nodiscard]] std::optional<std::uint32_t> device_hash_of(frame& received) noexcept;

}  // namespace wirebird::port
