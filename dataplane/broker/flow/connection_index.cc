#include "dataplane/broker/flow/connection_index.hh"

#include "dataplane/broker/flow/publisher.hh"

namespace wirebird::broker {
namespace {

std::uint64_t hash_of_id(std::uint64_t id) noexcept {
  return id * 0x9e3779b97f4a7c15 >> 32;  // 2^64 over the golden ratio: ids come in sequence
}

}  // namespace

void connection_index::insert(publisher& one) {
  index_.insert(hash_of_id(one.id()), one);
}

void connection_index::erase(publisher& one) {
  index_.erase(hash_of_id(one.id()), one);
}

publisher* connection_index::find(std::uint64_t id) const noexcept {
  return index_.find(hash_of_id(id), [id](const publisher& one) { return one.id() == id; });
}

}  // namespace wirebird::broker
