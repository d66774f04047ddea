#include "dataplane/broker/broker_state.hh"

#include "dataplane/broker/flow/publisher.hh"

namespace wirebird::broker {

broker_state::broker_state(const options& rules_, arena& memory_, timer_wheel& timers_,
                           random& choices_, const siphash_key& secret_, id_source& ids_,
                           event_sink& events_, const crossing::peer_workers& place)
    : flow_state(rules_, memory_, timers_, events_),
      choices(choices_),
      secret(secret_),
      ids(ids_),
      interest(secret_, counts),
      peers(*this, place),
      fanouts(*this) {
  elsewhere = &peers;
  progress = &peers.barriers();
  interest.limit_exports(rules.route.exports);
  if (!peers.alone()) interest.listen(peers);
}

std::uint64_t broker_state::hash_of_id(std::uint64_t id) noexcept {
  return id * 0x9e3779b97f4a7c15 >> 32;  // 2^64 over the golden ratio: ids come in sequence
}

publisher* broker_state::find_publisher(std::uint64_t id) const noexcept {
  return by_id.find(hash_of_id(id), [id](const publisher& one) { return one.id() == id; });
}

}  // namespace wirebird::broker
