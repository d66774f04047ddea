// Gives the parts of the broker their collaborators, and each host of links a maker of sessions.
#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/client/dialect_host.hh"
#include "dataplane/broker/engine/engine_api.hh"
#include "dataplane/broker/engine/engine_session.hh"
#include "dataplane/broker/lame_duck/lame_duck.hh"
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

engine_links make_engine_links(client_state& of, links& all) {
  const auto make_api = [&](engine_gate& gate) { return std::make_unique<engine_api>(of, gate); };
  const auto make_session = [&](engine_links& host, engine_gate& gate, stream::connection& peer,
                                instant now) {
    return std::make_unique<engine_session>(host, gate, of, all, peer, of.ids.next_client_id(),
                                            now);
  };
  return engine_links({of.by_id, of.is_shut_down, make_api, make_session});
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

broker::parts::parts(broker& owner, const options& rules_, const protocol::server_info& identity_,
                     arena& memory_, timer_wheel& timers_, stream::scheduler& tasks_,
                     random& choices_, const siphash_key& secret_, id_source& ids_,
                     event_sink& events_, const crossing::peer_workers& place)
    : client_state(rules_, identity_, memory_, timers_, tasks_, choices_, secret_, ids_, events_,
                   place),
      all_links(make_links(*this, place.ending)),
      cluster(make_routes<route_session>(*this, all_links, protocol::link_kind::route)),
      gateways(make_routes<gateway_session>(*this, all_links, protocol::link_kind::gateway)),
      engine(make_engine_links(*this, all_links)),
      leaf_nodes(make_leaves(*this, all_links)),
      mqtt_clients(owner) {
  destroy = [this](client_session& gone) { remove(gone); };
  on_client_moving = [this](std::uint64_t client, instant now) {
    lame_duck_mode().on_client_moving(client, now);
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

lame_duck& broker::parts::lame_duck_mode() {
  if (leaving != nullptr) return *leaving;
  client_state& of = *this;
  const auto find_open = [&of](std::uint64_t id) {
    client_session* const found = of.find_client(id);
    return found != nullptr && found->is_open() ? found : nullptr;
  };
  const queue_handover::collaborators groups{of, of.interest, of.linked, of.routes,
                                             of.ids.lame_duck()};
  leaving = std::make_unique<lame_duck>(lame_duck::collaborators{
      groups, of.choices, of.ids, of.fanouts, of.peers, all_links, sessions, of.open, find_open});
  return *leaving;
}

void broker::leave(duration grace, duration length, instant now) {
  state_->lame_duck_mode().begin(grace, length, now);
}

}  // namespace wirebird::broker
