#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/base/arena.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/output/flushed_ages.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/broker/types/route_events.hh"
#include "dataplane/broker/types/summaries.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/dialer.hh"
#include "dataplane/stream/scheduler.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::protocol::plane {
struct response_row;
}

namespace wirebird::broker {

class auth_client;
class client_ranking;
class loss_watch;
class mqtt_host;
class mqtt_module;
class engine_port;
class lame_duck_port;
class subject_sketch;
class worker_services;
struct leaf_remote;
struct link_census;
struct refusing_links;

/// The tables of the traffic insight (insight/).
struct traffic_tables {
  subject_sketch& busiest;
  subject_sketch& unmatched;
  subject_sketch& refused;
  client_ranking& clients;
  loss_watch& losses;
};

/// The broker of one worker: accepts connections, speaks the NATS client protocol on them, and
/// carries messages from publishers to subscribers. Received bytes go in, final bytes come out; it
/// knows no transport. This header has its commands and statistics, and events.hh and
/// route_events.hh have its events.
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
  /// The same for clients that speak MQTT. The first one makes the module that serves them.
  using module_maker = std::unique_ptr<mqtt_module> (*)(worker_services&);
  [[nodiscard]] stream::acceptor& mqtt_clients(module_maker) noexcept;
  /// The connection's peer is wirebird-control, which answers requests to this server as a client
  /// of the system account. requires: not serves_control().
  [[nodiscard]] stream::handler& on_control(stream::connection&, instant now);
  /// Something is left of the last such connection.
  [[nodiscard]] bool serves_control() const noexcept;
  /// The connection's peer is a thread of this process: a client like wirebird-control, in this
  /// account. returns: null if there is no such account.
  [[nodiscard]] stream::handler* on_internal(stream::connection&, std::string_view account,
                                             instant now);
  /// The same for the catalogue of services, which may only ask services for their statistics.
  /// returns: null also if the catalogue has too many connections.
  [[nodiscard]] stream::handler* on_catalogue(stream::connection&, accounts::account_id,
                                              instant now);

  // One iteration.
  /// Applies what other workers have sent. Before connections are read. returns: whether there was
  /// anything.
  bool receive(instant now);
  /// Whether another worker has sent something, or made room, since the last iteration.
  [[nodiscard]] bool has_news() noexcept;
  /// Other workers have taken everything from this one and hold none of its memory.
  [[nodiscard]] bool is_settled() const noexcept;
  /// Follows the hints that sessions have got for a burst (stream::handler::expect_bytes).
  void prefetch_deliveries() noexcept;
  /// Continues what waits for other threads. Once per iteration, after the timers.
  void poll(instant now);
  /// Wakes the workers that have new records, and frees retired subscriptions. After tasks have
  /// run.
  void commit();
  /// Whether work is left for the next iteration.
  [[nodiscard]] bool has_work() const noexcept;

  // Commands.
  /// The service that judges logins; outlives the broker. At start only. Without it, every login
  /// that the options require times out.
  void judge_logins_at(auth_client&) noexcept;
  /// Gets a summary of every client that is closed; outlives the broker. At start only.
  void keep_closed(closed_sink&) noexcept;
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
  /// Closes the newest clients of each account that has more in the cluster than it may have.
  /// apply() does this too. Between iterations.
  void close_account_surplus(instant now);
  /// Closes the client or leaf node with this id if it is open on this worker. What was written to
  /// it is sent.
  void kick(std::uint64_t client, instant now);
  /// Sends the client with this id an INFO with `ldm`, if it is on this worker. It stays connected.
  void ask_to_leave(std::uint64_t client, instant now);
  /// Prepares a shutdown: every connection processes the input that has arrived by now.
  void finish_input(instant now);
  [[nodiscard]] bool is_finishing_input() const noexcept;
  /// Closes every client and route. Their last bytes are sent, and they leave sessions() one by
  /// one.
  void shutdown(instant now);

  // Links to other servers. wirebird-control decides which exist.
  /// The sink hears of every link of this kind, except accepted leaf connections. It outlives the
  /// broker. At start only.
  void report_links_to(protocol::link_kind, route_sink&) noexcept;
  [[nodiscard]] stream::acceptor& link_acceptor(protocol::link_kind) noexcept;
  /// Sets the JSON of INFO for connections from now on.
  void set_link_info(protocol::link_kind, std::string_view json, instant now);
  /// A dial is under way. Its CONNECT has the credentials. `remote`: as in plane::dial_route.
  /// returns: what takes the connection, or hears that the dial has failed.
  [[nodiscard]] stream::dial_user& expect_dial(protocol::link_kind, std::uint64_t dial,
                                               std::string_view connect_json,
                                               std::string_view remote);
  /// returns: null if the snapshot has no such remote.
  [[nodiscard]] const leaf_remote* find_remote(std::string_view key) const noexcept;
  /// The hub of this expected dial greets in clear. If TLS has to follow, `secure()` returns what
  /// takes the connection then and passes it back.
  void expect_clear_greeting(std::uint64_t dial, std::function<stream::dial_user&()> secure);
  /// The route or gateway carries interest and messages from now on. This command and the next two
  /// have no effect unless the link is open on this worker.
  void register_link(std::uint64_t link, const route_peer&, instant now);
  /// Writes whole lines (gossip), or none, to a route or gateway, behind a withheld greeting.
  void send_to_link(std::uint64_t link, std::string_view lines, instant now);
  /// Sends `-ERR 'error_text'` unless that is empty, then closes. `reason`: for on_route_closed().
  void close_link(std::uint64_t link, std::string_view error_text, std::string_view reason,
                  instant now);

  // For the modules above the broker (api/).
  [[nodiscard]] engine_port& for_engine() noexcept;
  [[nodiscard]] lame_duck_port& for_lame_duck() noexcept;

  // Statistics.
  [[nodiscard]] const counters& counts() const noexcept;
  /// Messages that this iteration passed to transports; for measurements, after commit().
  [[nodiscard]] flushed_ages& flushed() noexcept;
  /// Clients whose connection has not ended.
  [[nodiscard]] std::size_t sessions() const noexcept;
  /// Clients whose end is not decided.
  [[nodiscard]] std::size_t open_sessions() const noexcept;
  /// Clients and links whose connection has not ended.
  [[nodiscard]] std::size_t connections() const noexcept;
  [[nodiscard]] const link_census& connected_links() const noexcept;
  /// One past the highest place of a session. Sessions only move to lower places, so
  /// a walk that counts down may meet a session twice but misses none.
  [[nodiscard]] std::size_t places() const noexcept;
  /// returns: the client at that place; nothing when none is open there.
  [[nodiscard]] std::optional<session_summary> summary(std::size_t place) const noexcept;
  /// returns: only the ID of that summary, or 0. It is several times cheaper.
  [[nodiscard]] std::uint64_t open_client_at(std::size_t place) const noexcept;
  /// What the transport knows of that client's path: a system call on kernel sockets.
  /// requires: a summary() in this iteration.
  [[nodiscard]] stream::path_facts facts(std::size_t place) const noexcept;
  /// As places() and summary(), for the leaf connections that have joined an account.
  [[nodiscard]] std::size_t leaf_places() const noexcept;
  [[nodiscard]] std::optional<session_summary> leaf_summary(std::size_t place) const noexcept;
  /// returns: the place of the client or leaf connection with this id; SIZE_MAX if there is none.
  [[nodiscard]] std::size_t place_of(std::uint64_t client) const noexcept;
  [[nodiscard]] std::size_t leaf_place_of(std::uint64_t link) const noexcept;
  /// The number of these connections, and of the subjects and queue groups that their peers want.
  [[nodiscard]] std::size_t leaf_nodes() const noexcept;
  [[nodiscard]] std::size_t leaf_subscriptions() const noexcept;
  [[nodiscard]] refusing_links links_with_refused_interest() const noexcept;
  /// returns: the routes of this worker, and then its gateways.
  [[nodiscard]] std::vector<route_summary> route_summaries() const;
  /// Begins a list of subscriptions, and abandons an earlier one.
  void begin_listing(const listing_scope& = {}) noexcept;
  /// Continues the list by about `slots` of work. It has every subscription that stays, some of
  /// them more than once when links go or tables change their size. returns: whether the list is
  /// complete.
  [[nodiscard]] bool list_subscriptions(std::size_t slots, subscription_sink&);
  /// The same for one client.
  [[nodiscard]] bool list_subscriptions_of(std::uint64_t client, subscription_walk&,
                                           std::size_t slots, subscription_sink&) const;
  /// Continues a walk over the match cache by so many slots. returns: whether it is at its end.
  [[nodiscard]] bool walk_some(cache_walk&, std::size_t slots) const noexcept;
  /// The number of accounts that this worker has used. It only grows, and places stay the same.
  [[nodiscard]] std::size_t account_places() const noexcept;
  /// returns: nothing for an account that only the snapshots of other workers have yet.
  [[nodiscard]] std::optional<account_summary> account(std::size_t place) const noexcept;
  [[nodiscard]] traffic_tables traffic() noexcept;
  /// Begins a new window of the traffic insight. rank_some_clients() finishes the old one.
  void end_traffic_window() noexcept;
  /// Enters up to `count` clients with traffic in that window into traffic()'s ranking.
  /// returns: whether none is left.
  [[nodiscard]] bool rank_some_clients(std::size_t count) noexcept;
  /// These follow end_traffic_window(), as connection/input/response_sampler.hh describes.
  [[nodiscard]] bool expire_some_requests(std::size_t count, instant now) noexcept;
  [[nodiscard]] std::size_t response_places() const noexcept;
  [[nodiscard]] const protocol::plane::response_row* end_response_window(std::size_t place,
                                                                         instant now) noexcept;
  /// Subscriptions in the table.
  [[nodiscard]] std::size_t subscriptions() const noexcept;

 private:
  friend class invariant_checks;

  struct parts;

  [[nodiscard]] stream::handler* accept_client(stream::connection&, bool is_mqtt, instant now);
  [[nodiscard]] mqtt_host& start_mqtt(instant now);

  std::unique_ptr<parts> state_;
};

}  // namespace wirebird::broker
