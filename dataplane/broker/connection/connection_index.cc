#include "dataplane/broker/connection/connection_index.hh"

#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/publisher.hh"

namespace wirebird::broker {

void connection_index::insert(publisher& one) {
  index_.insert(mixed_id(one.id()) >> 32, one);
}

void connection_index::erase(publisher& one) {
  index_.erase(mixed_id(one.id()) >> 32, one);
}

publisher* connection_index::find(std::uint64_t id) const noexcept {
  return index_.find(mixed_id(id) >> 32, [id](const publisher& one) { return one.id() == id; });
}

}  // namespace wirebird::broker
