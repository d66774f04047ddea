#include "dataplane/broker/broker_state.hh"

#include "dataplane/broker/flow/publisher.hh"

#include <memory>
#include <string>

namespace wirebird::broker {

namespace {

/// returns: eight characters that name this worker in the reply subjects of the whole cluster.
std::string worker_name(const siphash_key& secret, std::string server_id, unsigned worker) {
  constexpr std::size_t letters = 8;
  return token_of(siphash(secret, as_bytes(server_id.append(" ").append(std::to_string(worker)))),
                  letters);
}

}  // namespace

broker_state::broker_state(const options& rules_, const protocol::server_info& identity,
                           arena& memory_, timer_wheel& timers_, stream::scheduler& tasks_,
                           random& choices_, const siphash_key& secret_, id_source& ids_,
                           event_sink& events_, const crossing::peer_workers& place)
    : flow_state(rules_, memory_, timers_, tasks_, events_),
      choices(choices_),
      secret(secret_),
      ids(ids_),
      names{identity.server_name, identity.cluster, rules_.is_standalone},
      directory(place.interest, place.hash_key, place.self),
      interest(place.others.empty() ? secret_ : place.hash_key, counts),
      linked(interest, place.self),
      peers({memory, counts, by_id, stopped, interest_changes}, rules, place, directory),
      routes(interest_changes, paced_routes, peers, place.routes),
      latency({rules, tenants, interest, own, names, choices},
              worker_name(secret_, identity.server_id, place.self)),
      bridge({rules, taps, counts, tenants, heap, timers, messages, interest, linked, output,
              fanouts, mapper, names, latency},
             secret, worker_name(secret_, identity.server_id, place.self)),
      traces({rules, counts, tenants, heap, own, choices, message_builder(messages)}, identity) {
  worker = place.self;
  elsewhere = &peers;
  progress = &peers.barriers();
  interest.limit_exports(rules.route.exports);
  if (rules.gateway.is_on())
    interest.note_in(*(recent = std::make_unique<recent_interest>(place.interest)));
  interest.use(tenants, place.self);
  if (peers.alone()) return;
  flushes.publish_first(peers);
  interest.follow(directory);
  interest.listen(peers);
  linked.listen(peers);
}

}  // namespace wirebird::broker
