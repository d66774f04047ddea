#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/client/client_subscriptions.hh"
#include "dataplane/broker/client/logins.hh"
#include "dataplane/broker/client/stream_shadows.hh"
#include "dataplane/broker/client/surplus_clients.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/summaries.hh"
#include "protocol/limits.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace wirebird::broker {

class client_login;
class client_session;
struct review_tag;

enum class info_purpose : std::uint8_t {
  state,      ///< the greeting, or a change of the server
  connected,  ///< follows the first PONG, and names the client's account
  leave,      ///< asks the client to move to another server
};

/// What all clients of one worker share. Owned by the broker, on its thread.
struct client_state : broker_state {
  client_state(const options&, const protocol::server_info&, arena&, timer_wheel&,
               stream::scheduler&, random&, const siphash_key&, id_source&, event_sink&,
               const crossing::peer_workers&);

  /// Another snapshot of the configuration applies from now on. Between iterations.
  void apply(const options&, const protocol::server_info&);
  /// returns: INFO for one client.
  [[nodiscard]] std::string info_line(const client_session&, info_purpose = info_purpose::state);
  /// returns: the rules of the listener that the client came through.
  [[nodiscard]] const login_rules& login_of(const client_session&) const noexcept;
  /// returns: the client with this id, or null.
  [[nodiscard]] client_session* find_client(std::uint64_t id) const noexcept;

  const protocol::server_info* identity;
  std::uint16_t info_number = 1;           ///< changes with what INFO tells all clients; may wrap
  protocol::limits limits_before_connect;  ///< of clients that have not sent CONNECT
  closed_sink* closed = nullptr;           ///< gets a summary of each closed client; null: none
  /// A client asks for a handover; see server_info::has_handover.
  std::function<void(std::uint64_t client, instant now)> on_client_moving;
  class logins logins;
  intrusive_list<client_login, review_tag> reviews;  ///< whose subscriptions are being checked
  stream_shadows shadows;
  client_subscriptions::collaborators for_subscriptions{tasks,   heap,  tenants, interest,
                                                        shadows, peers, bridge,  identity};
  surplus_clients surplus{*this};
  message_builder mapped;  ///< the messages that a client publishes, after a subject mapping
  std::function<void(client_session&)> destroy;      ///< for a session of which nothing is left
  intrusive_list<subscriber, metered_tag> unranked;  ///< `metered` of the window that has ended
  std::size_t open = 0;                              ///< clients whose end is not decided
  std::size_t connected = 0;                         ///< clients whose connection has not ended
};

}  // namespace wirebird::broker
