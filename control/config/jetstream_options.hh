#pragma once

#include "control/config/file/value.hh"
#include "control/config/tls_block.hh"
#include "dataplane/auth/rules.hh"
#include "protocol/broker_options.hh"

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
  std::string store_dir;  ///< empty: see keeper/store_choice.hh
  std::string domain;     ///< also without `is_on`
  map passed;             ///< the other fields, which only the engine interprets
  map feature_flags;      ///< of nats-server: booleans, sorted by name
  /// `default_js_domain`: accounts, and the domain that their plain API calls go to.
  std::vector<std::pair<std::string, std::string>> default_domains;
  std::vector<engine_account> accounts;  ///< those of the block `accounts` that enable it
};

/// The block `mqtt`.
struct mqtt_options : listener_options, protocol::broker_mqtt_options {
  auth::listener_logins logins;
  bool proxy_protocol = false;  ///< trusted senders begin with a PROXY header
  // Zero stands for the default.
  duration ack_wait{};
  duration api_timeout{};
  std::uint16_t max_ack_pending = 0;
  std::int64_t stream_replicas = 0;
  std::string js_domain;
  map written;  ///< the fields from `ack_wait` on, as the file has them
};

}  // namespace wirebird::config
