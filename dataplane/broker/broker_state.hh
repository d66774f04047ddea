#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/arrivals/lane_reader.hh"
#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/bridge/routed_responses.hh"
#include "dataplane/broker/bridge/tracer.hh"
#include "dataplane/broker/events.hh"
#include "dataplane/broker/flow/flow_state.hh"
#include "dataplane/broker/insight/traffic_insight.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/peers/worker_links.hh"
#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/server_info.hh"

#include <cstdint>

namespace wirebird::broker {

/// What all connections of one worker share: flow control, subscriptions, fan-outs and the links to
/// other workers. Owned by the broker, on its thread.
struct broker_state : flow_state {
  broker_state(const options&, const protocol::server_info&, arena&, timer_wheel&,
               stream::scheduler&, random&, const siphash_key&, id_source&, event_sink&,
               const crossing::peer_workers&);

  random& choices;
  siphash_key secret;
  id_source& ids;
  server_names names;
  traffic_insight traffic{secret, tenants, counts};
  shared_interest directory;
  subscriptions interest;
  link_interest linked;
  worker_links peers;
  interest_mirror mirror{peers.alone() ? nullptr : &directory, interest, linked, tasks};
  route_table routes;
  subject_mapper mapper{subject_buffer, counts, names, choices};
  batch_output output{{rules, taps, counts, tenants, batch, messages, memory_use, heap, eviction,
                       routed, subject_buffer, recent},
                      linked,
                      peers};
  receiver_choice choice{{routes, linked, output.clients, output.links, counts, choices},
                         peers.self()};
  fanout fanouts{{tasks, interest, peers, output, choice, counts, messages, memory_use, flushes,
                  marks, recent, is_shut_down}};
  /// The bridge publishes latency reports, and such a report may be a response that it has to take.
  own_messages own{{tasks, counts.import_messages_lost, interest, output, fanouts, bridge,
                    message_builder(messages)}};
  latency_tracker latency;
  account_bridge bridge;
  routed_responses rerouted{
      {rules, counts, routed, interest, fanouts, bridge, message_builder(messages)}};
  tracer traces;
  arrived_messages arrived{{counts, tenants, by_id, messages, is_shut_down, interest, linked, peers,
                            output, choice, fanouts, bridge, traces}};
  lane_reader arrivals{
      peers.table(),
      {tasks, by_id, flushes, stopped, peers, interest, linked, mirror, routes, arrived}};
  std::size_t leaf_subscriptions = 0;  ///< of the peers of this worker's open leaf connections
};

}  // namespace wirebird::broker
