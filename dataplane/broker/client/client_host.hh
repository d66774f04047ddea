#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/broker/client/client_login.hh"
#include "dataplane/broker/client/surplus_clients.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/limits.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace wirebird::broker {

class client_session;

enum class info_purpose : std::uint8_t {
  state,      ///< the greeting, or a change of the server
  connected,  ///< follows the first PONG, and names the client's account
  leave,      ///< asks the client to move to another server
};

/// Keeps what the clients of one worker have in common: their INFO, their limits and their number.
class client_host {
 public:
  struct collaborators : surplus_clients::collaborators {
    const protocol::server_info* const& identity;
    counters& counts;
    const class logins& logins;
  };

  client_host(const collaborators& with, const protocol::limits& enforced)
      : surplus(with, open), with_(with) {
    apply(enforced);
  }

  /// These limits apply from now on. Between iterations.
  void apply(const protocol::limits& enforced) noexcept;
  /// returns: INFO for one client.
  [[nodiscard]] std::string info_line(const client_session&, info_purpose = info_purpose::state);
  /// returns: the rules of the listener that the client came through.
  [[nodiscard]] const login_rules& login_of(const client_session&) const noexcept;

  std::uint16_t info_number = 1;           ///< changes with what INFO tells all clients; may wrap
  protocol::limits limits_before_connect;  ///< of clients that have not sent CONNECT
  closed_sink* closed = nullptr;           ///< gets a summary of each closed client; null: none
  /// A client asks for a handover; see server_info::has_handover.
  std::function<void(std::uint64_t client, instant now)> on_client_moving;
  intrusive_list<client_login, review_tag> reviews;  ///< whose subscriptions are being checked
  std::function<void(client_session&)> destroy;      ///< for a session of which nothing is left
  std::size_t open = 0;                              ///< clients whose end is not decided
  std::size_t connected = 0;                         ///< clients whose connection has not ended
  surplus_clients surplus;

 private:
  collaborators with_;
};

/// returns: the client with this id, or null.
[[nodiscard]] client_session* find_client(const connection_index&, std::uint64_t id) noexcept;

}  // namespace wirebird::broker
