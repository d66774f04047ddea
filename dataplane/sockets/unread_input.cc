#include "dataplane/sockets/unread_input.hh"

#include "dataplane/sockets/connection.hh"
#include "dataplane/stream/pack.hh"

namespace wirebird::sockets {

std::size_t unread_input::end_peek(bool leaves_rest) noexcept {
  std::size_t taken = std::exchange(peeked_bytes_, 0);
  if (leaves_rest) {
    taken -= bytes_.size();
    bytes_.clear();
  }
  return taken;
}

void unread_input::settle(transport_state& shared) {
  if (!bytes_.empty()) {
    switch (stream::pack(bytes_, shared.memory)) {
      case stream::pack_result::lean: break;
      case stream::pack_result::packed: shared.counts.unread_compacted.add(); break;
      case stream::pack_result::arena_dry: shared.counts.unread_kept.add(); break;
    }
  }
  count(shared);
}

void unread_input::clear(transport_state& shared) noexcept {
  bytes_.clear();
  count(shared);
}

void unread_input::count(transport_state& shared) noexcept {
  shared.unread_bytes += bytes_.footprint();
  shared.unread_bytes -= std::exchange(counted_bytes_, bytes_.footprint());
}

}  // namespace wirebird::sockets
