#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/types/summaries.hh"

#include <span>
#include <string>
#include <string_view>

/// How the server describes a client to another account, in `Nats-Request-Info` and in latency
/// results.
namespace wirebird::broker {

/// What such descriptions say about this server.
struct server_names {
  std::string server;
  std::string cluster;         ///< empty: none
  bool is_standalone = false;  ///< see options::is_standalone

  /// Whether other servers can share this one's cluster.
  [[nodiscard]] bool is_clustered() const noexcept { return !cluster.empty() && !is_standalone; }
};

struct client_info {
  const session_summary& client;
  const server_names& names;
  duration wall_clock_offset{};
  bool is_detailed = false;    ///< all that is known; otherwise its account and round trip time
  bool names_server = false;   ///< server and cluster, even without details
  std::string_view service{};  ///< the account that passes its request on; empty: none
  /// Named with the server. JetStream tries them in turn for a stream that does not fit here.
  std::span<const std::string_view> other_clusters{};
  std::string_view reply{};  ///< the original one, where the responder needs it
};

/// Appends a JSON object.
void append_json(std::string& out, const client_info&);

}  // namespace wirebird::broker
