#include "dataplane/broker/memory/memory_budget.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// What a message leaves free for smaller ones: a multiple of its size, up to a part of the share.
constexpr std::size_t headroom_factor = 64;
constexpr std::size_t headroom_fraction = 8;
/// No message needs a claim while so many eighths of the share are free. Messages that have begun
/// by then and have to wait hold the other eighths for nothing.
constexpr std::size_t plentiful_eighths = 5;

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
  // An account may count twice. A block that two messages refer to is charged to both, but each of
  // them fills an eighth of it at least.
  const std::size_t for_anyone = shares_.messages / 8 * (8 - plentiful_eighths);
  plentiful_bytes_ = (for_anyone - std::min(for_anyone, reserve_bytes_)) / 2 / 8;
}

std::size_t memory_budget::message_room(const account_state* payer) const noexcept {
  const std::size_t kept = reserve_bytes_ - std::min(reserve_bytes_, used_reserve_bytes_);
  if (memory_.limit_bytes() - memory_.used_bytes() <= kept) return 0;
  const std::size_t own = is_divided_ && payer != nullptr ? payer->message_bytes : 0;
  return shares_.messages - std::min(shares_.messages, message_bytes_ + own + kept);
}

std::size_t memory_budget::unclaimed_room(const account_state* payer) const noexcept {
  const std::size_t room = message_room(payer);
  const std::size_t own = is_divided_ && payer != nullptr ? payer->claimed_bytes : 0;
  return room - std::min(room, claimed_bytes_ + own);
}

std::size_t memory_budget::room_for_smaller(std::size_t payload_bytes) const noexcept {
  return std::min(headroom_factor * payload_bytes, shares_.messages / headroom_fraction);
}

bool memory_budget::needs_no_claim(const account_state* payer, std::size_t missing_bytes,
                                   std::size_t for_smaller) const noexcept {
  if (missing_bytes < arena::block_bytes_max)
    return message_room(payer) > for_smaller + room_for_faster(for_smaller);
  return unclaimed_room(payer) > shares_.messages / 8 * plentiful_eighths;
}

bool memory_budget::may_claim(const account_state* payer, std::size_t missing_bytes,
                              std::size_t for_smaller) const noexcept {
  return unclaimed_room(payer) > missing_bytes + for_smaller + room_for_faster(for_smaller);
}

bool memory_budget::is_too_large_to_claim(std::size_t missing_bytes) const noexcept {
  const std::size_t for_smaller = room_for_smaller(missing_bytes);
  return 2 * missing_bytes + for_smaller + room_for_faster(for_smaller) + reserve_bytes_ >
         shares_.messages;
}

}  // namespace wirebird::broker
