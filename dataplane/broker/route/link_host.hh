#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/route/route_events.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/dialer.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// What the decision to register a link says of its peer.
struct route_peer {
  std::string_view id;              ///< server id
  std::string_view name;            ///< server name
  bool has_headers = true;          ///< takes HMSG
  bool takes_back_messages = true;  ///< `echo` of its CONNECT: takes a message that it sent itself
  std::string_view terms{};         ///< what else the link's kind has to know
  std::uint64_t data_of = 0;        ///< of a data connection: the id of its route
};

/// The links of one kind on one worker, as wirebird-control commands them. On the worker's thread.
class link_host : public stream::acceptor, public stream::dial_user {
 public:
  /// The sink hears of every link from now on, and outlives the broker. At start only.
  virtual void tell(route_sink&) noexcept = 0;
  /// JSON of INFO for connections from now on.
  virtual void set_info(std::string_view json, instant now) = 0;
  /// A dial is under way. Its CONNECT has the credentials. `remote`: as in plane::dial_route.
  virtual void expect(std::uint64_t dial, std::string_view connect_json,
                      std::string_view remote) = 0;

  // Commands about one link. They have no effect unless this host has an open link with that id.
  /// The link carries interest and messages from now on.
  virtual void register_route(std::uint64_t link, const route_peer&, instant now) = 0;
  /// Writes whole lines (gossip).
  virtual void send(std::uint64_t link, std::string_view lines, instant now) = 0;
  /// Sends `-ERR 'error_text'` unless that is empty, then closes. `reason`: for on_route_closed().
  virtual void close(std::uint64_t link, std::string_view error_text, std::string_view reason,
                     instant now) = 0;

 protected:
  ~link_host() = default;
};

}  // namespace wirebird::broker
