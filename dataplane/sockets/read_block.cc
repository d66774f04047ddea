#include "dataplane/sockets/read_block.hh"

#include "dataplane/sockets/limits.hh"

namespace wirebird::sockets {

mutable_bytes read_block::room() noexcept {
  const buffer* owner = block_.owner();
  if (owner != nullptr && owner->references == 1) used_ = 0;
  const std::uint32_t left = block_.footprint() - used_;
  if (left < read_room_min) {
    buffer* fresh = memory_.take(arena::block_bytes_max);
    if (fresh != nullptr) {
      block_ = slice(*fresh, fresh->bytes, fresh->capacity);
      used_ = 0;
    } else if (left == 0) {
      return {};
    }
  }
  owner = block_.owner();
  return {owner->bytes + used_, owner->capacity - used_};
}

void read_block::release() noexcept {
  const buffer* owner = block_.owner();
  if (owner == nullptr || owner->references > 1) return;
  block_ = slice();
  used_ = 0;
}

slice read_block::take(std::uint32_t size) noexcept {
  slice taken = block_.part(used_, size);
  used_ += size;
  return taken;
}

}  // namespace wirebird::sockets
