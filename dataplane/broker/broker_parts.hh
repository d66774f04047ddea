#pragma once

#include "dataplane/broker/broker.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/client/stream_shadows.hh"
#include "dataplane/broker/hosts/engine_host.hh"
#include "dataplane/broker/hosts/lame_duck_host.hh"
#include "dataplane/broker/leaf/leaf_session.hh"
#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/link/links.hh"
#include "dataplane/broker/memory/link_reserve.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "dataplane/broker/route/routes.hh"

#include <memory>
#include <vector>

namespace wirebird::broker {

/// The members of a broker, in the order of their layers. Only the broker's own sources include
/// this header; each member gets references to the few others that it needs.
struct broker::parts {
  parts(broker&, const options&, const protocol::server_info&, arena&, timer_wheel&,
        stream::scheduler&, random&, const siphash_key&, id_source&, event_sink&,
        const crossing::peer_workers&);
  ~parts();

  struct mqtt_acceptor final : stream::acceptor {
    explicit mqtt_acceptor(broker& of) noexcept : owner(of) {}
    stream::handler* on_accepted(stream::connection& client, instant now) override {
      return owner.accept_client(client, true, now);
    }
    broker& owner;
    module_maker make_module = nullptr;
  };

  [[nodiscard]] link_host& host_of(protocol::link_kind kind) noexcept {
    if (kind == protocol::link_kind::leaf) return leaf_nodes;
    return kind == protocol::link_kind::route ? cluster : gateways;
  }
  void apply(const options&, const protocol::server_info&);
  /// The observer sees the messages of NATS clients from now on; null: none. Between iterations.
  void observe_requests(request_observer*) noexcept;
  void remove(client_session&);
  void tell_next(instant now);
  void review_next(instant now);

  options rules;
  protocol::limits limits;  ///< of `rules`, as enforced
  const protocol::server_info* identity;
  arena& memory;
  timer_wheel& timers;
  stream::scheduler& tasks;
  event_sink& events;
  random& choices;
  siphash_key secret;
  id_source& ids;
  server_names names{identity->server_name, identity->cluster, rules.is_standalone};
  counters counts;
  local_accounts tenants{rules.account_table, limits};
  std::vector<char> subject_buffer;  ///< for a transformed subject, until the next transform
  heap_rules heap{rules};
  link_reserve reserve{ids.subscribed()};
  connection_index by_id;
  bool is_shut_down = false;  ///< no connection of this worker publishes any more
  /// Counts the changes of this worker's interest that routes may announce.
  std::uint64_t interest_changes = 0;
  flow_control flow;
  routed_replies routed{*flow.replies};
  message_taps taps{rules.trace};
  std::unique_ptr<recent_interest> recent;  ///< null without gateways

  traffic_insight traffic{secret, tenants, counts};
  shared_interest directory;
  class subscriptions interest;
  link_interest linked;
  worker_links peers;
  interest_mirror mirror{peers.alone() ? nullptr : &directory, interest, linked, tasks};
  route_table routes;
  subject_mapper mapper{subject_buffer, counts, names, choices};
  message_poster post = [this](account_state& in, std::string_view to, std::string_view payload) {
    own.post(in, std::string(to), std::string(payload));
  };
  search_place own_place{identity->server_id, rules.gateway};
  batch_output output{{rules, taps, counts, tenants, flow.batch, flow.messages, flow.memory_use,
                       flow.eviction, routed, subject_buffer, recent, post, own_place},
                      linked,
                      peers};
  receiver_choice choice{
      {routes, linked, interest.denied(), output.clients, output.links, counts, choices},
      peers.self(),
      identity->server_id};
  fanout fanouts{{tasks, interest, peers, output, choice, routes, counts, flow.messages,
                  flow.memory_use, flow.flushes, flow.marks, recent, is_shut_down, flow.gates}};
  /// The bridge publishes latency reports, and such a report may be a response that it has to take.
  own_messages own{{tasks, counts.import_messages_lost, interest, output, fanouts, bridge,
                    message_builder(flow.messages)}};
  latency_tracker latency;
  account_bridge bridge;
  routed_responses rerouted{
      {rules, counts, routed, interest, fanouts, bridge, message_builder(flow.messages)}};
  tracer traces;
  arrived_messages arrived{{counts, tenants, by_id, flow.messages, is_shut_down, interest, linked,
                            peers, output, choice, fanouts, bridge, traces}};
  lane_reader arrivals{
      peers.table(),
      {tasks, by_id, flow.flushes, flow.stopped, peers, interest, linked, mirror, routes, arrived}};
  const message_stages stages{arrivals, taps,   traffic, traces, mapper, rerouted,
                              interest, bridge, fanouts, output, peers};

  wirebird::broker::logins logins{rules, by_id, counts, timers, tasks, secret};
  stream_shadows shadows{interest, peers.charged_copies()};
  slow_consumer_advisories advisories{rules, identity, names, tenants, choices, own, is_shut_down};
  client_host clients{{{rules, ids, tenants, timers, by_id}, identity, counts, logins}, limits};
  client_session::collaborators for_clients{
      stages,
      flow,
      clients,
      logins,
      advisories,
      identity,
      secret,
      ids,
      choices,
      latency,
      routed,
      own,
      {tasks, heap, reserve, tenants, interest, shadows, peers, bridge, identity},
      message_builder(flow.messages)};
  intrusive_list<subscriber, metered_tag> unranked;  ///< `metered` of the window that has ended

  std::size_t leaf_subscriptions = 0;
  link_session::collaborators for_links{stages, flow,    by_id,  linked,
                                        routes, choices, recent, leaf_subscriptions};
  leaf_session::collaborators for_leaves{for_links, logins, advisories, identity,
                                         names,     secret, ids};
  links all_links;
  class routes cluster;
  class routes gateways;
  engine_host engine;
  leaves leaf_nodes;
  mqtt_acceptor mqtt_clients;
  std::unique_ptr<mqtt_host> mqtt;  ///< null until the first MQTT client
  std::size_t to_tell = 0;          ///< one past the highest place that may lack the last INFO
  const auth::user_mapping* successors = nullptr;  ///< null: only accounts are reviewed
  std::size_t to_review = 0;  ///< one past the highest place that was not reviewed yet
  stream::job<parts, &parts::tell_next> telling{*this};
  stream::job<parts, &parts::review_next> reviewing{*this};
  std::vector<std::unique_ptr<client_session>> sessions;
  std::unique_ptr<client_session> control;  ///< wirebird-control; null: it is not connected
  std::vector<std::unique_ptr<client_session>> internals;
  std::uint64_t controls = 0;  ///< times that it or an internal client has connected
  lame_duck_host lame_duck;
  listing_scope listed_scope;
  /// The positions of list_subscriptions(). It has not seen the sessions below the first one.
  subscription_walk listed_clients, listed_leaves;
  subject_walk listed_routes;
};

}  // namespace wirebird::broker
