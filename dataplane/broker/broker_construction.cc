// Gives the parts of the broker their collaborators, and each host of links a maker of sessions.
#include "dataplane/broker/broker_parts.hh"
#include "dataplane/broker/client/mqtt_host.hh"
#include "dataplane/broker/hosts/inner_link.hh"
#include "dataplane/broker/leaf/accepted_leaf.hh"
#include "dataplane/broker/leaf/dialled_leaf.hh"
#include "dataplane/broker/link/fixed_interest.hh"
#include "dataplane/broker/route/gateway_session.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

protocol::limits enforceable(protocol::limits limits, const arena& memory) noexcept {
  limits.max_control_line = std::min(limits.max_control_line, control_line_bytes_max);
  limits.max_payload = storable_payload(limits.max_payload, memory.limit_bytes());
  return limits;
}

/// returns: eight characters that name this worker in the reply subjects of the whole cluster.
std::string worker_name(const siphash_key& secret, std::string server_id, unsigned worker) {
  constexpr std::size_t letters = 8;
  return token_of(siphash(secret, as_bytes(server_id.append(" ").append(std::to_string(worker)))),
                  letters);
}

links make_links(auto& of, crossing::ending_links* ending) {
  return {{of.memory, of.timers, of.tasks, of.heap, of.flow, of.by_id, of.tenants, of.interest,
           of.linked, of.mirror, of.routes, ending,
           std::make_unique<message_builder>(of.flow.messages)},
          std::make_unique<fixed_interest>(of.rules, of.tenants, of.linked)};
}

template <typename Session>
routes make_routes(auto& of, links& all, protocol::link_kind kind) {
  const auto make_session = [&](routes& host, stream::connection& peer, std::uint64_t dial,
                                instant now) {
    return std::make_unique<Session>(host, of.for_links, all, peer, of.ids.next_client_id(), dial,
                                     now);
  };
  return {{of.rules, of.by_id, of.peers, of.arrivals, of.routes, of.fanouts, all.ending(), of.names,
           of.is_shut_down, make_session},
          kind};
}

engine_host make_engine_host(auto& of, links& all) {
  const auto make_link = [&](stream::connection& peer,
                             auto&&... rest) -> std::unique_ptr<engine_link> {
    if (of.is_shut_down) return nullptr;
    return std::make_unique<inner_link>(all, of.for_links, peer, of.ids.next_client_id(), rest...);
  };
  return engine_host(
      {of.tenants, of.limits, of.by_id, of.peers, of.own, of.traces, *of.flow.replies, make_link});
}

leaves make_leaves(auto& of, links& all) {
  const auto make_accepted = [&](leaves& host, stream::connection& peer, instant now) {
    return std::make_unique<accepted_leaf>(host, of.for_leaves, all, peer, now);
  };
  const auto make_dialled = [&](leaves& host, auto&&... rest) {
    return std::make_unique<dialled_leaf>(host, of.for_leaves, all,
                                          std::forward<decltype(rest)>(rest)...);
  };
  return leaves({of.rules, of.identity, of.timers, of.tasks, of.heap, of.counts, of.by_id, of.peers,
                 of.arrivals, of.is_shut_down, make_accepted, make_dialled});
}

}  // namespace

broker::parts::parts(broker& owner, const options& settings, const protocol::server_info& info,
                     arena& blocks, timer_wheel& wheel, stream::scheduler& scheduler,
                     random& generator, const siphash_key& key, id_source& numbers, event_sink& log,
                     const crossing::peer_workers& place)
    : rules(settings),
      limits(enforceable(settings.limits, blocks)),
      identity(&info),
      memory(blocks),
      timers(wheel),
      tasks(scheduler),
      events(log),
      choices(generator),
      secret(key),
      ids(numbers),
      subject_buffer(control_line_bytes_max),
      flow({rules, limits, memory, timers, tasks, events, counts, tenants, heap}, place.self, key),
      directory(place.interest, place.hash_key, place.self),
      interest(place.others.empty() ? key : place.hash_key, counts),
      linked(interest, place.self),
      peers({memory, counts, by_id, flow.stopped, interest_changes}, rules, place, directory),
      routes(interest_changes, flow.paced_routes, peers, place.routes),
      latency({rules, tenants, interest, own, names, choices},
              worker_name(key, info.server_id, place.self)),
      bridge({rules, taps, counts, tenants, heap, timers, flow.messages, interest, linked, output,
              fanouts, mapper, names, latency, *flow.replies},
             secret, worker_name(key, info.server_id, place.self)),
      traces({rules, counts, tenants, heap, own, choices, message_builder(flow.messages)}, info),
      all_links(make_links(*this, place.ending)),
      cluster(make_routes<route_session>(*this, all_links, protocol::link_kind::route)),
      gateways(make_routes<gateway_session>(*this, all_links, protocol::link_kind::gateway)),
      engine(make_engine_host(*this, all_links)),
      leaf_nodes(make_leaves(*this, all_links)),
      mqtt_clients(owner),
      lame_duck({by_id, heap, counts, interest, linked, routes, fanouts, peers, all_links, sessions,
                 clients.open, flow.input_drains,
                 std::bind_front(&parts::observe_requests, this)}) {
  flow.elsewhere = &peers;
  routes.on_lowest_identity = [this] { leaf_nodes.follow_routes(); };
  flow.workers = peers.workers();
  flow.progress = &peers.barriers();
  interest.limit_exports(rules.route.exports);
  interest.set_local_groups(rules.local_queue_groups);
  if (rules.gateway.is_on())
    interest.note_in(*(recent = std::make_unique<recent_interest>(place.interest)));
  interest.use(tenants, place.self);
  if (!peers.alone()) {
    flow.flushes.publish_first(peers);
    interest.follow(directory);
    interest.listen(peers);
    linked.listen(peers);
  }
  clients.destroy = [this](client_session& gone) { remove(gone); };
  clients.on_client_moving = [this](std::uint64_t client, instant now) {
    if (lame_duck.listener != nullptr) lame_duck.listener->on_client_moving(client, now);
  };
}

broker::parts::~parts() {
  flow.replies->clear();  // its entries refer to other parts
}

void broker::parts::apply(const options& next, const protocol::server_info& next_identity) {
  rules = next;
  interest.set_local_groups(rules.local_queue_groups);
  taps.is_any = rules.trace || taps.requests != nullptr;
  limits = enforceable(next.limits, memory);
  flow.memory_use.set_message_bytes_max(limits.max_payload);
  identity = &next_identity;
  traces.set_identity(next_identity);
  names.server = next_identity.server_name;
  if (names.is_standalone) names.cluster = next_identity.cluster;  // otherwise routes set it
  clients.apply(limits);
}

void broker::parts::observe_requests(request_observer* observer) noexcept {
  taps = {rules.trace || observer != nullptr, observer};
  if (observer != nullptr) tenants.inspect_all();
}

broker::broker(const options& rules, const protocol::server_info& identity, arena& memory,
               timer_wheel& timers, stream::scheduler& tasks, random& choices,
               const siphash_key& secret, id_source& ids, event_sink& events,
               const crossing::peer_workers& place)
    : state_(std::make_unique<parts>(*this, rules, identity, memory, timers, tasks, choices, secret,
                                     ids, events, place)) {}

mqtt_host& broker::start_mqtt(instant now) {
  parts& of = *state_;
  if (of.mqtt != nullptr) return *of.mqtt;
  const import_targets imports{of.tenants, of.interest, of.mapper};
  of.mqtt = std::make_unique<mqtt_host>(
      worker_state{of.rules, of.limits, of.counts, of.timers, of.flow.input_drains, now},
      mqtt_host::collaborators{of.stages, of.flow, of.names, of.identity, of.secret, of.ids,
                               of.is_shut_down, message_builder(of.flow.messages), imports,
                               std::bind_front(&broker::on_internal, this)});
  of.mqtt->module = of.mqtt_clients.make_module(*of.mqtt);
  return *of.mqtt;
}

}  // namespace wirebird::broker
