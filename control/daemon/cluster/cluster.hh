#pragma once

#include "control/daemon/cluster/actions.hh"
#include "control/daemon/cluster/client_urls.hh"
#include "control/daemon/cluster/dial_plan.hh"
#include "control/daemon/plane/cluster_view.hh"
#include "control/registry/cluster_types.hh"
#include "protocol/plane/repeat_limit.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Decides which routes this server has, tells other servers of each other, and tells clients where
/// they can connect. A pure state machine: events and the time go in, orders go out through
/// cluster_actions. It speaks the dialect of nats-server 2.9.10. On the loop.
class cluster {
 public:
  /// A connection to another server.
  struct route {
    enum class state {
      waiting,     ///< for the peer's INFO
      spare,       ///< a second connection to a connected peer, see duplicates.hh
      namesake,    ///< the peer has this server's name, and is closed after namesake_wait
      registered,  ///< it carries messages
      closing
    };
    std::uint64_t dial = 0;  ///< 0: the peer dialled
    host_port remote;
    state now = state::waiting;
    instant since{};                                   ///< of the state
    bool is_twin = false;                              ///< a spare as old as the registered route
    std::shared_ptr<const protocol::route_info> peer;  ///< the peer's first INFO
    std::optional<protocol::route_connect> connect;    ///< only if the peer dialled
    bool is_leaving = false;                           ///< the peer is in lame duck mode
    bool is_on_trial = false;  ///< the peer may still refuse our login; clients hear nothing of it
    bool is_configured = false;  ///< this server dialled it because of its option `routes`
  };

  /// Every peer hears of every other one again within this time. So servers find each other that
  /// missed an announcement, or that gave up after a lost route as nats-server does.
  static constexpr duration reminder_round = std::chrono::seconds(60);
  /// A peer that refuses our login says so within this time, but after its INFO.
  static constexpr duration trial = dial_plan::pause_min;

  /// When a nats-server with a pool of routes is refused after our INFO, it redials at once, and
  /// again after a second. It gives up the second attempt if the first is still open.
  static constexpr duration namesake_wait = std::chrono::seconds(2);

  /// `first_dial`: greater than any number that an earlier control has used. `orders` outlives
  /// this.
  cluster(cluster_actions& orders, cluster_settings, std::uint64_t seed, std::uint64_t first_dial);

  /// Before other events. Dialling begins when wirebird has repeated its state.
  void start(instant now);
  /// After a reload.
  void configure(cluster_settings, instant now);

  // Events of wirebird.
  void on_opened(std::uint64_t route, std::uint64_t dial, const host_port& remote,
                 bool is_registered, bool is_configured, instant now);
  void on_connect(std::uint64_t route, protocol::route_connect, instant now);
  void on_info(std::uint64_t route, protocol::route_info, instant now);
  /// `verb`: INFO or CONNECT, whose JSON cannot be read.
  void on_malformed(std::uint64_t route, std::string_view verb, instant now);
  void on_closed(std::uint64_t route, instant now, std::string_view reason = {});
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now);
  /// wirebird has named every route that exists.
  void on_state_end(instant now);
  /// This server is in lame duck mode: it tells its peers, and dials no more.
  void on_leaving();
  /// `addresses`: empty if the lookup failed.
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses, instant now);

  /// Discovery has found routes of these servers and no others.
  void on_found(const std::set<host_port>& routes, instant now) { plan_.on_found(routes, now); }

  /// Does what is due. Call it at next_time() or later, and after every event.
  void on_time(instant now);
  [[nodiscard]] instant next_time() const;

  [[nodiscard]] const std::map<std::uint64_t, route>& routes() const noexcept { return routes_; }
  [[nodiscard]] const std::string& name() const noexcept { return settings_.name; }
  /// For pages.
  [[nodiscard]] cluster_view view() const;

 private:
  using routes_map = std::map<std::uint64_t, route>;

  [[nodiscard]] protocol::route_info own_info() const;
  [[nodiscard]] protocol::route_connect own_connect() const;
  /// The address at which other servers can dial the peer.
  [[nodiscard]] static host_port dial_address(const route&);
  void name_missing_ports();
  void announce_self();
  void tell_clients();
  [[nodiscard]] routes_map::iterator find_registered(std::string_view peer);
  void close(std::uint64_t id, route&, std::string_view error, std::string_view reason);
  /// Logs what is wrong with a route, unless the log has said the same lately.
  void warn(const route&, const std::string& text, instant now);
  /// Logs faults of the set-up that the INFO of a new peer shows.
  void warn_of_peer(const route&, instant now);
  /// returns: the warning about peers with gateways that this server lacks; empty if there is none.
  [[nodiscard]] std::string gateway_warning() const;
  /// returns: false if the route was closed.
  [[nodiscard]] bool accept_name(std::uint64_t id, route&, std::string_view name, bool is_drawn,
                                 bool is_connect, instant now);
  /// Takes the name of the cluster that the peer of route `from` belongs to.
  void adopt_name(std::uint64_t from, std::string_view name, bool is_drawn, instant now);
  void on_first_info(std::uint64_t id, route&, instant now);
  void on_duplicate(std::uint64_t id, route&, routes_map::iterator old, instant now);
  void on_peers_news(route&, const protocol::route_info&);
  void on_gossip(protocol::route_info, instant now);
  /// Clients learn of peers that have not refused our login.
  void end_trials(instant now);
  /// Spare connections that the peer has not closed in time replace the registered ones.
  void settle_duplicates(instant now);
  void close_namesakes(instant now);
  void register_peer(std::uint64_t id, route&, instant now);
  /// The peer counts as connected...
  void welcome(const route&);
  /// Clients can connect to the peer, too.
  void add_urls(const route&);
  void remove_urls(const std::string& peer);
  /// ...and no longer does.
  void lose(const route&, instant now);
  /// `id` takes the place of another route to the same peer.
  void replace(routes_map::iterator old, std::uint64_t id, route&, instant now);
  void tell_others(std::uint64_t id, const route&);
  /// Routes that a reload has removed end.
  void close_removed(instant now);
  /// Announces the next peer to the others when it is time.
  void remind(instant now);

  cluster_actions& orders_;
  cluster_settings settings_;
  dial_plan plan_;
  std::string nonce_;  ///< of the first INFO on a route; nothing is signed with it
  protocol::plane::repeat_limit warnings_;
  client_urls urls_;
  client_urls websocket_urls_;
  bool has_drawn_name_;  ///< before the cluster's name was learnt
  routes_map routes_;
  instant next_reminder_ = instant::max();
  std::uint64_t reminded_ = 0;  ///< route of the peer that was announced last
  bool is_following_ = false;   ///< wirebird has repeated its state
  bool is_leaving_ = false;
};

}  // namespace wirebird::control
