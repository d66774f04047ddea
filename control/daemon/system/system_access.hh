#pragma once

#include "control/daemon/plane/account_directory.hh"
#include "control/daemon/plane/rows_wanted.hh"
#include "control/daemon/plane/snapshot.hh"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Calls the function on the loop, with a new snapshot that has these rows.
using snapshot_source =
    std::function<void(const rows_wanted&, std::function<void(const snapshot&)>)>;

/// Publishes a message in the system account. `reply` may be empty. returns: false if the broker
/// lags or is not connected.
using system_publisher =
    std::function<bool(std::string_view subject, std::string_view body, std::string_view reply)>;

/// What the system service needs to know of wirebird and the cluster between snapshots.
struct server_access {
  std::function<std::shared_ptr<const account_directory>()> accounts;
  /// returns: the ids of the servers that this one has routes or gateways to. Not set without
  /// links.
  std::function<std::vector<std::string>()> peers;
  bool has_gateways = false;  ///< so servers count that are no peers
  /// Not set without a storage engine.
  std::function<protocol::plane::engine_settings()> engine{};
  /// Sends a packet to wirebird. returns: false if the link is full.
  std::function<bool(std::string_view packet)> send;
  /// returns: a recent snapshot without lists, at once. It is valid until the next call.
  std::function<const snapshot&()> recent{};
};

}  // namespace wirebird::control
