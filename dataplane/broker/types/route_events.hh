#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/plane/route_flow_record.hh"
#include "protocol/route/link_kind.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// A connection that has not sent INFO after this time is closed: it takes the place of a peer.
inline constexpr duration route_greeting_time_max = std::chrono::seconds(10);

/// A route as events name it.
struct route_identity {
  std::uint64_t id = 0;    ///< connection id, from the same sequence as clients' ids
  std::uint64_t dial = 0;  ///< number of the order that dialled it; 0: the peer dialled
  endpoint remote;
  protocol::link_kind kind = protocol::link_kind::route;
  bool is_registered = false;  ///< for on_route_opened(): the worker has admitted the peer itself
};

/// What the decision to register a link says of its peer.
struct route_peer {
  std::string_view id;              ///< server id
  std::string_view name;            ///< server name
  bool has_headers = true;          ///< takes HMSG
  bool takes_back_messages = true;  ///< `echo` of its CONNECT: takes a message that it sent itself
  std::string_view terms{};         ///< what else the link's kind has to know
  std::uint64_t data_of = 0;        ///< of a data connection: the id of its route
};

/// Hears what happens on the routes of one worker. Called on the worker's thread; must not wait.
/// Views are good during the call only. A function that returns false had no room for the event;
/// then the broker closes the route.
class route_sink {
 public:
  /// A route's connection is established.
  [[nodiscard]] virtual bool on_route_opened(const route_identity&) noexcept = 0;
  /// The peer sent INFO. After the first one the route reads nothing until the broker is told to
  /// register or to close it.
  [[nodiscard]] virtual bool on_route_info(const route_identity&,
                                           std::string_view json) noexcept = 0;
  /// The peer sent CONNECT, with its password if it has one.
  [[nodiscard]] virtual bool on_route_connect(const route_identity&,
                                              std::string_view json) noexcept = 0;
  /// Both ends of a connection with FLOW have registered it. A route repeats this every 30 s.
  virtual void on_route_confirmed(const route_identity&) noexcept {}
  /// Once for each route that was opened. `reason`: as monitoring pages say it.
  virtual void on_route_closed(const route_identity&, std::string_view reason) noexcept = 0;
  virtual void on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept = 0;
  /// Whether a route that is accepted now gets INFO only after its login. See route_session.
  [[nodiscard]] virtual bool withholds_greetings(instant /*now*/) const noexcept { return false; }

 protected:
  ~route_sink() = default;
};

/// One route as monitoring shows it. Views are good until the worker goes on.
struct route_summary {
  route_identity identity;
  bool is_registered = false;
  std::string_view peer_id;    ///< server id of the peer; empty until it is registered
  std::string_view peer_name;  ///< likewise
  instant start{};
  instant last_activity{};
  duration round_trip{};  ///< zero: not measured
  std::uint64_t pending_bytes = 0;
  session_traffic traffic;
  std::size_t subscriptions = 0;  ///< subjects, and queue groups of subjects, that the peer wants
  protocol::compression_mode compression{};
  protocol::plane::route_flow_record flow{};
};

}  // namespace wirebird::broker
