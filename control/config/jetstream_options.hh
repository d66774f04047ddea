#pragma once

#include "control/config/file/value.hh"
#include "dataplane/auth/rules.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::config {

/// What one account may store. -1: no limit.
struct jetstream_limits {
  std::int64_t max_memory = -1;
  std::int64_t max_file = -1;
  std::int64_t max_streams = -1;
  std::int64_t max_consumers = -1;
  std::int64_t max_ack_pending = -1;
  std::int64_t memory_max_stream_bytes = -1;
  std::int64_t disk_max_stream_bytes = -1;
  bool max_bytes_required = false;
  std::string cluster_traffic{};  ///< the account that carries replication; empty: the default

  [[nodiscard]] bool operator==(const jetstream_limits&) const = default;
};

/// An account that may use JetStream.
struct engine_account {
  std::string name;
  jetstream_limits limits{};

  [[nodiscard]] bool operator==(const engine_account&) const = default;
};

/// The block `jetstream` and the options that belong to it.
struct jetstream_options {
  bool is_on = false;
  std::string engine;     ///< the nats-server program; empty: search for it
  std::string store_dir;  ///< empty: below the temporary directory
  std::string domain;     ///< also without `is_on`
  map passed;             ///< the other fields, which only the engine interprets
  map feature_flags;      ///< of nats-server: booleans, sorted by name
  /// `default_js_domain`: accounts, and the domain that their plain API calls go to.
  std::vector<std::pair<std::string, std::string>> default_domains;
  std::vector<engine_account> accounts;  ///< those of the block `accounts` that enable it
};

/// The block `mqtt`.
struct mqtt_options {
  std::string host = "0.0.0.0";       ///< listen address, as written
  std::optional<std::uint16_t> port;  ///< 0: any free one; nothing: no listener
  auth::listener_logins logins;
  bool has_tls = false;
  bool verifies_clients = false;  ///< `verify` or `verify_and_map`
  bool has_pins = false;
  bool maps_certificates = false;  ///< `verify_and_map`
  map passed;                      ///< the other fields, which only the engine interprets
};

}  // namespace wirebird::config
