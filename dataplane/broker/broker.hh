#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/base/arena.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/engine/engine_links.hh"
#include "dataplane/broker/events.hh"
#include "dataplane/broker/flow/flushed_ages.hh"
#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/summaries.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/scheduler.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class auth_client;
class client_session;
struct client_state;
class lame_duck;
class mqtt_service;
class traffic_insight;

/// The broker of one worker: accepts connections, speaks the NATS client protocol on them, and
/// carries messages from publishers to subscribers. Received bytes go in, final bytes come out; it
/// knows no transport.
///
/// Lives on one worker's thread; its timers and tasks are in the wheel and the scheduler that are
/// handed in. An idle client uses no arena memory.
class broker final : public stream::acceptor {
 public:
  /// All references outlive the broker, except `options`, and `identity`, which only has to live
  /// until the next apply(). `identity`: what INFO says, except `headers`, `max_payload` and the
  /// fields of each client. `secret`: key for hashes of what peers send. The lanes lead to the
  /// brokers of other workers.
  broker(const options&, const protocol::server_info& identity, arena&, timer_wheel&,
         stream::scheduler&, random&, const siphash_key& secret, id_source&, event_sink&,
         const crossing::peer_workers& = {});
  ~broker();
  broker(const broker&) = delete;
  broker& operator=(const broker&) = delete;

  /// Sends INFO. returns: the session, or null when there is no memory for INFO.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  /// The same for clients that speak MQTT.
  [[nodiscard]] stream::acceptor& mqtt_clients() noexcept { return mqtt_acceptor_; }
  /// The connection's peer is wirebird-control, which answers requests to this server as a client
  /// of the system account. requires: not serves_control().
  [[nodiscard]] stream::handler& on_control(stream::connection&, instant now);
  /// Something is left of the last such connection.
  [[nodiscard]] bool serves_control() const noexcept { return control_ != nullptr; }
  /// The connection's peer is a thread of this process: a client like wirebird-control, in this
  /// account. returns: null if there is no such account.
  [[nodiscard]] stream::handler* on_internal(stream::connection&, std::string_view account,
                                             instant now);
  /// Applies what other workers have sent. Before connections are read. returns: whether there was
  /// anything.
  bool receive(instant now);
  /// Whether another worker has sent something, or made room, since the last iteration.
  [[nodiscard]] bool has_news() noexcept;
  /// Other workers have taken everything from this one and hold none of its memory.
  [[nodiscard]] bool is_settled() const noexcept;
  /// Continues what waits for other threads. Once per iteration, after the timers.
  void poll(instant now);
  /// Wakes the workers that have new records, and frees retired subscriptions. After tasks have
  /// run.
  void commit();
  /// Whether work is left for the next iteration.
  [[nodiscard]] bool has_work() const noexcept;
  /// Applies another snapshot, also to connected clients; a write deadline that runs ends as it
  /// began. `tells`: clients that understand it get a new INFO, some per iteration. Closes clients
  /// beyond a lower max_connections. Between iterations.
  void apply(const options&, const protocol::server_info& identity, bool tells, instant now);
  /// After apply(): each client becomes its successor in the new configuration, or logs in again,
  /// and loses subscriptions that are not permitted any more. Takes several iterations, during
  /// which the mapping must live. Between iterations.
  void review(const auth::user_mapping& successors) noexcept;
  /// A review goes on. Clients that only wait for a verdict do not count.
  [[nodiscard]] bool is_reviewing() const noexcept;
  /// Begins lame duck mode (lame_duck.hh), which closes the clients after `grace` and ends at most
  /// `length` later. Once, on every worker.
  void leave(duration grace, duration length, instant now);
  /// requires: leave() was called.
  [[nodiscard]] lame_duck_progress leave_progress() const noexcept;
  /// Prepares a shutdown: every connection processes the input that has arrived by now.
  void finish_input(instant now);
  [[nodiscard]] bool is_finishing_input() const noexcept;
  /// Closes every client and route. Their last bytes are sent, and they leave sessions() one by
  /// one.
  void shutdown(instant now);

  [[nodiscard]] const counters& counts() const noexcept;
  /// Messages that this iteration passed to transports; for measurements, after commit().
  [[nodiscard]] flushed_ages& flushed() noexcept;
  /// Clients whose connection has not ended.
  [[nodiscard]] std::size_t sessions() const noexcept;
  /// Clients whose end is not decided.
  [[nodiscard]] std::size_t open_sessions() const noexcept;
  /// The service that judges logins; outlives the broker. At start only. Without it, every login
  /// that the options require times out.
  void judge_logins_at(auth_client&) noexcept;
  /// Gets a summary of every client that is closed; outlives the broker. At start only.
  void keep_closed(closed_sink&) noexcept;
  /// This worker's connections to other servers of the cluster.
  [[nodiscard]] routes& cluster_routes() noexcept { return routes_; }
  [[nodiscard]] const routes& cluster_routes() const noexcept { return routes_; }
  /// Its connections to other clusters.
  [[nodiscard]] const routes& gateways() const noexcept { return gateways_; }
  [[nodiscard]] engine_links& engine() noexcept { return engine_; }
  [[nodiscard]] leaves& leaf_nodes() noexcept { return leaves_; }
  [[nodiscard]] const leaves& leaf_nodes() const noexcept { return leaves_; }
  /// returns: the links of this kind; null if this server has none.
  [[nodiscard]] link_host* host_of(protocol::link_kind kind) noexcept {
    if (kind == protocol::link_kind::route) return &routes_;
    if (kind == protocol::link_kind::leaf) return &leaves_;
    if (kind == protocol::link_kind::gateway) return &gateways_;
    return nullptr;
  }
  /// Closes the client or leaf node with this id if it is open on this worker. What was written to
  /// it is sent.
  void kick(std::uint64_t client, instant now);
  /// Sends the client with this id an INFO with `ldm`, if it is on this worker. It stays connected.
  void ask_to_leave(std::uint64_t client, instant now);
  /// One past the highest place of a session. When a session goes, the last one takes its place, so
  /// a walk that counts down may meet a session twice but misses none.
  [[nodiscard]] std::size_t places() const noexcept;
  /// returns: the client at that place; nothing when none is open there.
  [[nodiscard]] std::optional<session_summary> summary(std::size_t place) const noexcept;
  /// What the transport knows of that client's path: a system call on kernel sockets.
  /// requires: a summary() in this iteration.
  [[nodiscard]] stream::path_facts facts(std::size_t place) const noexcept;
  /// Begins a walk over all subscriptions.
  [[nodiscard]] subscription_walk begin_walk() const noexcept { return {places(), 0, 0, 0}; }
  /// Continues the walk by about `slots` of work. Meets every subscription that stays, some of them
  /// more than once when sessions go or lists grow meanwhile. returns: whether the walk is at its
  /// end.
  [[nodiscard]] bool walk_some(subscription_walk&, std::size_t slots, subscription_sink&) const;
  /// Continues a walk over the match cache by so many slots. returns: whether it is at its end.
  [[nodiscard]] bool walk_some(cache_walk&, std::size_t slots) const noexcept;
  /// The number of accounts that this worker has used. It only grows, and places stay the same.
  [[nodiscard]] std::size_t account_places() const noexcept;
  /// returns: nothing for an account that only the snapshots of other workers have yet.
  [[nodiscard]] std::optional<account_summary> account(std::size_t place) const noexcept;
  /// Closes the newest clients of each account that has more in the cluster than it may have.
  /// apply() does this too. Between iterations.
  void close_account_surplus(instant now);
  [[nodiscard]] traffic_insight& traffic() noexcept;
  /// Begins a new window of the traffic insight. rank_some_clients() finishes the old one.
  void end_traffic_window() noexcept;
  /// Enters up to `count` clients with traffic in that window into traffic()'s ranking.
  /// returns: whether none is left.
  [[nodiscard]] bool rank_some_clients(std::size_t count) noexcept;
  /// Subscriptions in the table.
  [[nodiscard]] std::size_t subscriptions() const noexcept;

 private:
  struct mqtt_acceptor final : stream::acceptor {
    explicit mqtt_acceptor(broker& of) noexcept : owner(of) {}
    stream::handler* on_accepted(stream::connection& client, instant now) override {
      return owner.accept_client(client, true, now);
    }
    broker& owner;
  };

  [[nodiscard]] stream::handler* accept_client(stream::connection&, bool is_mqtt, instant now);
  [[nodiscard]] mqtt_service& mqtt_side();
  void destroy(client_session&);
  void tell_next(instant now);
  void review_next(instant now);
  [[nodiscard]] lame_duck& leaving();

  std::unique_ptr<client_state> state_;
  links links_;
  routes routes_;
  routes gateways_;
  engine_links engine_;
  leaves leaves_;
  mqtt_acceptor mqtt_acceptor_{*this};
  std::unique_ptr<mqtt_service> mqtt_;  ///< null until the first MQTT client
  std::size_t to_tell_ = 0;             ///< one past the highest place that may lack the last INFO
  const auth::user_mapping* successors_ = nullptr;  ///< null: only accounts are reviewed
  std::size_t to_review_ = 0;  ///< one past the highest place that was not reviewed yet
  stream::job<broker, &broker::tell_next> telling_{*this};
  stream::job<broker, &broker::review_next> reviewing_{*this};
  std::unique_ptr<lame_duck> leaving_;  ///< null until the server or a client is to leave
  std::vector<std::unique_ptr<client_session>> sessions_;
  std::unique_ptr<client_session> control_;  ///< wirebird-control; null: it is not connected
  std::vector<std::unique_ptr<client_session>> internals_;
  std::uint64_t controls_ = 0;  ///< times that it or an internal client has connected
};

}  // namespace wirebird::broker
