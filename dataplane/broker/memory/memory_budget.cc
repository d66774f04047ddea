#include "dataplane/broker/memory/memory_budget.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// What a message leaves free for smaller ones: a multiple of its size, up to a part of the share.
constexpr std::size_t headroom_factor = 64;
constexpr std::size_t headroom_fraction = 8;

/// One whole message with the block in which it ends, but no more than the share of a small arena.
std::size_t reserve_for(std::uint32_t message_bytes_max, std::size_t share) noexcept {
  const std::size_t blocks = message_bytes_max / arena::block_bytes_max + 2;
  return std::min(blocks * arena::block_bytes_max, share);
}

}  // namespace

memory_budget::memory_budget(arena& memory, const heap_rules& heap,
                             std::uint32_t message_bytes_max) noexcept
    : memory_(memory), heap_(heap), shares_(shares_of(memory.limit_bytes())) {
  set_message_bytes_max(message_bytes_max);
}

void memory_budget::set_message_bytes_max(std::uint32_t message_bytes_max) noexcept {
  reserve_bytes_ = reserve_for(message_bytes_max, shares_.messages);
  margin_bytes_ = std::min(reserve_bytes_, shares_.output / 4);
}

bool memory_budget::has_room_for_message(const account_state* payer,
                                         std::size_t payload_bytes) const noexcept {
  const std::size_t for_smaller =
      std::min(headroom_factor * payload_bytes, shares_.messages / headroom_fraction);
  const std::size_t left = memory_.limit_bytes() - memory_.used_bytes();
  const std::size_t held = is_divided_ && payer != nullptr ? payer->message_bytes : 0;
  return message_bytes_ + held + reserve_bytes_ + for_smaller < shares_.messages &&
         left > reserve_bytes_;
}

}  // namespace wirebird::broker
