#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/summaries.hh"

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

/// Whether `Nats-Request-Info` occurs in the text, in any case and at any place, because
/// nats-server 2.9 finds the name anywhere in a header block.
[[nodiscard]] bool mentions_request_info(std::string_view text) noexcept;

/// Appends a well-formed header block with the lines of `block` that do not mention
/// `Nats-Request-Info`.
void append_without_request_info(std::string& out, std::string_view block);

/// The same, with a `Nats-Request-Info` of this value as its last header.
void append_request_headers(std::string& out, std::string_view block, std::string_view info_json);
/// returns: the `acc` of the block's `Nats-Request-Info` in JSON, with its quotes; empty if absent.
[[nodiscard]] std::string_view requester_account(std::string_view block) noexcept;
/// returns: the block with this account in the `acc` of its `Nats-Request-Info`, if it has one.
[[nodiscard]] std::string with_requester_account(std::string_view block, std::string_view account);

}  // namespace wirebird::broker
