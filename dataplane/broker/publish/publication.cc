#include "dataplane/broker/publish/publication.hh"

#include "dataplane/broker/flow/flow_state.hh"

#include <utility>

namespace wirebird::broker {

[[gnu::noinline]] bool publication::store(flow_state& shared) {
  if (stored) return true;
  const std::string_view bodies(item.body, item.bodies_bytes());
  if (shared.memory_use.output_is_full() && !shared.memory_use.may_use_spare(bodies.size()))
    return false;
  stored_handle made = shared.messages.take();
  if (!made->copy(bodies, shared.memory)) return false;
  item.body = made->text();
  stored = std::move(made);
  return true;
}

}  // namespace wirebird::broker
