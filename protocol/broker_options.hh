#pragma once

// The options that the broker gets unchanged. The structs of the configuration and those of the
// broker both derive from these.

#include "protocol/route/compression.hh"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::protocol {

/// Some queue groups by their names, or all of them.
struct group_selection {
  bool has_all = false;
  std::vector<std::string> names{};  ///< sorted

  [[nodiscard]] bool operator==(const group_selection&) const = default;
};

/// The top level of the file. A row of any other block may also name a member of this struct.
struct broker_client_options {
  std::uint64_t max_pending = 64 * 1024 * 1024;  ///< unacknowledged bytes of one client
  std::uint32_t max_connections = 64 * 1024;     ///< of all workers; 0: no limit
  std::uint32_t max_sub_tokens = 0;              ///< in the subject of a SUB; 0: no limit
  std::chrono::nanoseconds ping_interval = std::chrono::minutes(2);
  std::uint32_t ping_max = 2;  ///< unanswered PINGs that a client may have
  bool headers = true;         ///< HPUB and HMSG are offered
  /// Clients without a slow-consumer policy of their own lose the newest messages when they lag.
  bool no_fast_producer_stall = false;
  /// Time that output may wait for a client that acknowledges none of it.
  std::chrono::nanoseconds write_deadline = std::chrono::seconds(10);
  /// For one subscriber. 0: no limit; nothing: no limit unless other callers of a service wait.
  std::optional<std::chrono::nanoseconds> max_publisher_wait{};
  /// Whether publishers wait for subscribers behind leaf connections, and behind gateways. Nothing:
  /// they do if the peer names an allowance (protocol/route/FLOW.md).
  std::optional<bool> leaf_back_pressure{};
  std::optional<bool> gateway_back_pressure{};
  group_selection local_queue_groups{};  ///< these prefer the members on this server
};

/// The block `leafnodes`.
struct broker_leaf_options {
  std::string min_version;            ///< empty: any
  bool isolates = false;              ///< leaf nodes do not learn each other's interest
  bool allows_mqtt_subjects = false;  ///< all of `$MQTT.>` passes allow lists, in both roles
  compression_settings compression;   ///< of accepted connections
};

/// One element of its list `remotes`.
struct broker_remote_options {
  std::string account;  ///< the local one
  bool is_hub = false;  ///< the roles are swapped: this server is the hub
  bool is_isolated = false;
  bool asks_for_isolation = false;
  bool is_websocket = false;
  bool asks_for_no_masking = false;
  bool asks_for_deflate = false;
  std::vector<std::string> paths;  ///< of each WebSocket URL, without a slash at the end
  std::vector<std::string> denied_imports;
  std::vector<std::string> denied_exports;
  std::chrono::nanoseconds first_info_timeout = std::chrono::seconds(1);
  std::chrono::nanoseconds dial_timeout{};  ///< 0: the default
  compression_settings compression;         ///< its level changes on an open connection

  [[nodiscard]] bool operator==(const broker_remote_options&) const = default;
};

/// The block `mqtt`.
struct broker_mqtt_options {
  std::chrono::nanoseconds consumer_inactive_threshold{};  ///< 0: none
  bool has_memory_consumers = false;
  bool rejects_qos2 = false;
  bool downgrades_qos2 = false;
  bool no_import_storage = false;  ///< imported messages are not stored in the importing account
};

/// Copies the base `Part` that two structs have in common.
template <typename Part>
void assign_part(Part& to, const Part& from) {
  to = from;
}

}  // namespace wirebird::protocol
