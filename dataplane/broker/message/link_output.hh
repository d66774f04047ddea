#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/crossing/recent_requests.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::broker {

class api_observer;
class engine_window;
class remote_accounts;
class subscriber;
class system_editor;
class trace_collector;

/// Whether a client waits for an answer. Reply subjects that begin with `$` belong to servers and
/// the storage engine, but an MQTT client waits while its message is stored.
[[nodiscard]] inline bool is_reply_of_client(std::string_view reply) noexcept {
  return !reply.empty() && (reply.front() != '$' || reply.starts_with("$MQTT."));
}

/// The permissions of a link that has any.
class link_filter {
 public:
  /// Whether the peer may get a message on this subject. `queue`: empty for plain subscriptions.
  [[nodiscard]] virtual bool lets_out(std::string_view subject, std::string_view queue) const = 0;
  /// Whether a hub may get a message back that it has sent itself, although lets_out() is false.
  [[nodiscard]] virtual bool lets_return(std::string_view /*subject*/) const { return false; }

 protected:
  ~link_filter() = default;
};

enum class link_direction : std::uint8_t { in, out };

/// What the rules for the guarded copies of MQTT (copies/link_rules.hh) need to know about a link.
class link_facts {
 public:
  /// A site is a cluster, or a server without one.
  struct site_names {
    std::string_view own{};
    std::string_view peer_server{};
    std::string_view peer_cluster{};
  };

  /// Whether the permissions let a message with this subject pass.
  [[nodiscard]] virtual bool permits(std::string_view /*subject*/, link_direction) const {
    return true;
  }
  /// Whether a leaf connection has a deny rule for this subject, in either direction.
  [[nodiscard]] virtual bool denies(std::string_view /*subject*/) const { return false; }
  /// Whether a server behind the link wants exactly this subject. requires: no queue on a route.
  [[nodiscard]] virtual bool peer_wants(const account_state&, std::string_view subject,
                                        std::string_view queue) const = 0;
  /// requires: a leaf connection.
  [[nodiscard]] virtual site_names sites() const noexcept { return {}; }

 protected:
  ~link_facts() = default;
};

/// What a fan-out needs to write messages to one link. Lives in the link's session.
struct link_output {
  /// A message for which is_reply_of_client() holds crosses the link, in either direction.
  void on_request(local_accounts& tenants, const account_state& account,
                  instant now) const noexcept {
    if (is_request_due(now) && &account != &tenants.system()) requests->note(now);
  }
  [[nodiscard]] bool is_request_due(instant now) const noexcept {
    return requests != nullptr && requests->is_due(now);
  }
  /// returns: the connection's identity with the name that a trace gives it.
  [[nodiscard]] client_identity traced(client_identity peer) const noexcept {
    if (!traced_name.empty()) peer.name = traced_name;
    return peer;
  }

  subscriber* connection = nullptr;     ///< null: it takes no messages yet, or no longer
  const link_filter* filter = nullptr;  ///< null: every message may go there
  bool names_account = true;            ///< RMSG with the account; otherwise LMSG without it
  bool takes_origins = false;           ///< a route that takes LMSG with the origin cluster
  /// `acc` in `Nats-Request-Info` becomes `remote_account`, or if that is empty the name of the
  /// message's account.
  bool replaces_requester = false;
  /// With `replaces_requester`: a JetStream request loses that header instead. The storage engine
  /// would take its account from there, and falls back to the account of the link.
  bool is_storage_engine = false;
  std::uint32_t max_payload = UINT32_MAX;  ///< the peer refuses larger messages
  std::string remote_account{};
  std::string reply_prefix{};       ///< of a gateway: for replies that recent_interest covers
  bool takes_bare_replies = false;  ///< like a client, the peer gets replies without `_GR_`
  /// With `replaces_requester`: these accounts get their own remote names instead. May be null.
  const remote_accounts* requesters = nullptr;
  /// With `is_storage_engine`: set on the system account's link, where requests keep that header.
  api_observer* api = nullptr;
  system_editor* system = nullptr;  ///< set on a link of the engine with the system account
  std::string system_account{};     ///< with `system`
  crossing::recent_requests* requests = nullptr;  ///< set for gateways, and routes with FLOW
  trace_collector* engine_trace = nullptr;        ///< set on a link of the engine
  engine_window* window = nullptr;                ///< set on an account's link to the engine
  const link_facts* facts = nullptr;              ///< null on a link of the engine
  std::string traced_name{};    ///< of a route or gateway: the peer's name in its own trace events
  bool knows_topology = false;  ///< see protocol/route/wirebird_peer.hh
  bool takes_sites = false;     ///< a route or gateway that takes a site marker as the origin
  std::string site{};           ///< of a leaf node: its site marker; empty: none
};

}  // namespace wirebird::broker
