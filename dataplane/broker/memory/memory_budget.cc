#include "dataplane/broker/memory/memory_budget.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// What a message leaves free for smaller ones: a multiple of its size, up to a part of the share.
constexpr std::size_t headroom_factor = 64;
constexpr std::size_t headroom_fraction = 8;
/// A message of this size or more that lacks everything leaves this part to those that lack less.
constexpr std::size_t nearer_payload_bytes = std::size_t{1} << 20U;
constexpr std::size_t nearer_eighths = 3;

std::size_t room_for_smaller(std::size_t payload_bytes, std::size_t share) noexcept {
  return std::min(headroom_factor * payload_bytes, share / headroom_fraction);
}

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
  // A message leaves 9/16 of the share at most, and its account may count twice. A block that two
  // messages refer to is charged to both, but each of them fills an eighth of it at least.
  const std::size_t unclaimed = shares_.messages / 16 * 7;
  plentiful_bytes_ = (unclaimed - std::min(unclaimed, reserve_bytes_)) / 2 / 8;
}

bool memory_budget::has_room_for_message(const account_state* payer, std::size_t payload_bytes,
                                         std::size_t missing_bytes) const noexcept {
  const std::size_t for_smaller = room_for_smaller(payload_bytes, shares_.messages);
  const std::size_t for_overtakers = std::min(for_smaller / 2, reserve_bytes_);
  const std::size_t for_nearer = (shares_.messages - reserve_bytes_) / 8 * nearer_eighths *
                                 missing_bytes / std::max(payload_bytes, nearer_payload_bytes);
  return leaves_room(payer, for_smaller + for_overtakers + for_nearer);
}

bool memory_budget::has_room_to_overtake(const account_state* payer,
                                         std::size_t payload_bytes) const noexcept {
  return leaves_room(payer, room_for_smaller(payload_bytes, shares_.messages));
}

}  // namespace wirebird::broker
