#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/broker/types/hash_walk.hh"
#include "dataplane/broker/types/link_class.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/local_peer.hh"
#include "protocol/route/compression.hh"
#include "protocol/slow_consumer_policy.hh"

#include <cstdint>
#include <optional>
#include <string_view>

namespace wirebird::broker {

/// Messages and bytes of a connection since its start, as in counters.hh.
struct session_traffic {
  std::uint64_t in_msgs = 0;
  std::uint64_t in_bytes = 0;
  std::uint64_t out_msgs = 0;
  std::uint64_t out_bytes = 0;
};

/// What slow-consumer policies have dropped for one client.
struct drop_totals {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;  ///< headers and payload
};

/// Further messages that slow-consumer policies have counted for one client.
struct policy_totals {
  std::uint64_t replaced = 0;    ///< dropped values whose place a newer one has taken
  std::uint64_t conflated = 0;   ///< values replaced within an interval, which are not drops
  std::uint64_t unreported = 0;  ///< lost under `report_loss`, and not yet named in a notice
};

/// The rate limit and the slow-consumer policy of one client.
struct flow_summary {
  std::uint64_t messages_per_second = 0;  ///< the lower of the user's and the account's; 0: none
  std::uint64_t bytes_per_second = 0;     ///< likewise
  duration throttled_for{};               ///< all finished waits
  bool is_throttled = false;
  protocol::slow_consumer_policy policy = protocol::slow_consumer_policy::disconnect;
  drop_totals dropped;
  policy_totals totals{};
};

/// One client as monitoring shows it. Views are good until the worker goes on.
struct session_summary {
  std::uint64_t id = 0;
  endpoint remote;
  instant start{};
  instant last_activity{};
  duration round_trip{};  ///< zero: not measured
  std::uint64_t pending_bytes = 0;
  session_traffic traffic;
  std::size_t subscriptions = 0;
  std::string_view name;  ///< this and the next two: from CONNECT
  std::string_view lang;
  std::string_view version;
  std::string_view user;     ///< name or public nkey that it logged in with, or tried to
  std::string_view account;  ///< empty before the login
  const stream::tls_facts* tls = nullptr;  ///< null: its listener has no TLS
  bool is_websocket = false;
  bool takes_info = false;  ///< it accepts an INFO after the first one
  accounts::account_id account_id = accounts::global_id;
  link_class link = link_class::none;
  flow_summary flow{};
  const auth::token_login* token = nullptr;  ///< null: it has not logged in with a user token
  std::string_view jwt{};                    ///< from CONNECT
  protocol::compression_mode compression{};
  std::string_view proxy_key{};  ///< of the trusted proxy that has signed the connection
  stream::local_peer process{};
  bool is_mqtt = false;                   ///< `name` is its client ID
  bool was_announced = false;             ///< the event sink has heard of its login
  std::int32_t user_max_connections = 0;  ///< see auth::user
};

/// One subscription as monitoring lists it. Views are good during the call only.
struct subscription_summary {
  std::uint64_t client = 0;
  std::string_view subject;
  std::string_view queue;  ///< empty: none
  std::string_view sid;
  std::uint64_t delivered = 0;  ///< messages
  std::uint32_t max = 0;        ///< of `delivered`; 0: none
  std::string_view account{};
  accounts::account_id account_id = accounts::global_id;
};

/// What one worker has counted for one account since the start. The name stays valid.
struct account_summary {
  accounts::account_id id = accounts::global_id;
  std::string_view name;
  std::size_t clients = 0;          ///< open ones
  std::uint64_t total_clients = 0;  ///< that ever joined
  std::size_t subscriptions = 0;    ///< of clients and of the peers of routes, without control's
  session_traffic traffic;          ///< of clients and routes
  session_traffic route_traffic;    ///< the part of routes
  session_traffic leaf_traffic;
  session_traffic gateway_traffic;
  std::size_t leaf_nodes = 0;  ///< open leaf connections
  std::uint64_t slow_consumers = 0;
  std::size_t open_responses = 0;  ///< reply mappings of requests that its clients made
};

/// How far a walk over all subscriptions of a broker is.
struct subscription_walk {
  std::size_t place = 0;     ///< one past the place of the next session; counts down
  std::uint64_t client = 0;  ///< the session that is listed in part; 0: none
  hash_walk in_client{};
  std::size_t cursor = 0;  ///< in a leaf connection
};

/// Whose subscriptions a walk visits.
struct listing_scope {
  bool has_clients = true;
  bool has_links = true;
  std::optional<accounts::account_id> account{};  ///< of the clients; nothing: all
};

/// How far a walk over the match cache of a broker is, and what it has counted.
struct cache_walk {
  std::size_t slot = 0;       ///< the next one
  std::uint64_t results = 0;  ///< kept, a subject each
  std::uint64_t fan_out = 0;  ///< of all of them: clients, queue groups and other workers
  std::uint64_t widest = 0;   ///< of one of them
};

/// Gets the subscriptions that a walk meets.
class subscription_sink {
 public:
  virtual void on_subscription(const subscription_summary&) noexcept = 0;

 protected:
  ~subscription_sink() = default;
};

/// Gets a summary of each closed client, as it was just before its end. Called on the worker's
/// thread, must not wait.
class closed_sink {
 public:
  virtual void on_closed(const session_summary&, close_reason, instant now) noexcept = 0;

 protected:
  ~closed_sink() = default;
};

}  // namespace wirebird::broker
