// Gives the parts of the broker their collaborators, and each host of links a maker of sessions.
#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/client/dialect_host.hh"
#include "dataplane/broker/hosts/inner_link.hh"
#include "dataplane/broker/leaf/accepted_leaf.hh"
#include "dataplane/broker/leaf/dialled_leaf.hh"
#include "dataplane/broker/link/fixed_interest.hh"
#include "dataplane/broker/route/gateway_session.hh"

#include <utility>

namespace wirebird::broker {

namespace {

links make_links(client_state& of, crossing::ending_links* ending) {
  return {{of.memory, of.timers, of.tasks, of.heap, of.by_id, of.tenants, of.interest, of.linked,
           of.mirror, of.routes, ending, std::make_unique<message_builder>(of.messages)},
          std::make_unique<fixed_interest>(of)};
}

template <typename Session>
routes make_routes(client_state& of, links& all, protocol::link_kind kind) {
  const auto make_session = [&](routes& host, stream::connection& peer, std::uint64_t dial,
                                instant now) {
    return std::make_unique<Session>(host, of, all, peer, of.ids.next_client_id(), dial, now);
  };
  return {{of.rules, of.by_id, of.peers, of.arrivals, of.names, of.is_shut_down, make_session},
          kind};
}

engine_host make_engine_host(client_state& of, links& all) {
  const auto make_link = [&](stream::connection& peer,
                             auto&&... rest) -> std::unique_ptr<engine_link> {
    if (of.is_shut_down) return nullptr;
    return std::make_unique<inner_link>(all, of, peer, of.ids.next_client_id(), rest...);
  };
  return engine_host({of.tenants, of.limits, of.by_id, of.peers, of.own, of.traces, make_link});
}

leaves make_leaves(client_state& of, links& all) {
  const auto make_accepted = [&](leaves& host, stream::connection& peer, instant now) {
    return std::make_unique<accepted_leaf>(host, of, all, peer, now);
  };
  const auto make_dialled = [&](leaves& host, auto&&... rest) {
    return std::make_unique<dialled_leaf>(host, of, all, std::forward<decltype(rest)>(rest)...);
  };
  return leaves({of.rules, of.identity, of.timers, of.tasks, of.heap, of.counts, of.by_id, of.peers,
                 of.arrivals, of.is_shut_down, make_accepted, make_dialled});
}

}  // namespace

broker::parts::parts(broker& owner, const options& settings, const protocol::server_info& info,
                     arena& blocks, timer_wheel& wheel, stream::scheduler& scheduler,
                     random& generator, const siphash_key& key, id_source& numbers, event_sink& log,
                     const crossing::peer_workers& place)
    : client_state(settings, info, blocks, wheel, scheduler, generator, key, numbers, log, place),
      all_links(make_links(*this, place.ending)),
      cluster(make_routes<route_session>(*this, all_links, protocol::link_kind::route)),
      gateways(make_routes<gateway_session>(*this, all_links, protocol::link_kind::gateway)),
      engine(make_engine_host(*this, all_links)),
      leaf_nodes(make_leaves(*this, all_links)),
      mqtt_clients(owner),
      lame_duck({by_id, heap, counts, interest, linked, routes, fanouts, peers, all_links, sessions,
                 open, input_drains, [this](request_observer* next) { observe_requests(next); }}) {
  destroy = [this](client_session& gone) { remove(gone); };
  on_client_moving = [this](std::uint64_t client, instant now) {
    if (lame_duck.listener != nullptr) lame_duck.listener->on_client_moving(client, now);
  };
}

broker::parts::~parts() = default;

broker::broker(const options& rules, const protocol::server_info& identity, arena& memory,
               timer_wheel& timers, stream::scheduler& tasks, random& choices,
               const siphash_key& secret, id_source& ids, event_sink& events,
               const crossing::peer_workers& place)
    : state_(std::make_unique<parts>(*this, rules, identity, memory, timers, tasks, choices, secret,
                                     ids, events, place)) {}

dialect_host& broker::mqtt_host(instant now) {
  parts& of = *state_;
  if (of.mqtt != nullptr) return *of.mqtt;
  of.mqtt = std::make_unique<dialect_host>(
      worker_state{of.rules, of.limits, of.counts, of.timers, of.input_drains, now},
      dialect_host::collaborators{of.tasks,
                                  of.memory,
                                  of.events,
                                  of.heap,
                                  of.stalls,
                                  of.tenants,
                                  of.interest,
                                  of.peers,
                                  of.output,
                                  of.batch,
                                  of.fanouts,
                                  of.mapper,
                                  of.names,
                                  of.identity,
                                  of.secret,
                                  of.ids,
                                  of.is_shut_down,
                                  message_builder(of.messages),
                                  {of.tenants, of.interest, of.mapper},
                                  std::bind_front(&broker::on_internal, this)});
  of.mqtt->module = of.mqtt_clients.make_module(*of.mqtt);
  return *of.mqtt;
}

}  // namespace wirebird::broker
