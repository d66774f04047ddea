#include "dataplane/broker/connection/input/partial_input.hh"

#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace wirebird::broker {

namespace {

/// The first and the last piece of a long payload are copied if they are a smaller part of a block.
constexpr std::size_t edge_fraction = 8;
/// A message that grows by less in the time that input_waits allows counts as stalled. In 5 s that
/// is 13 kbit/s, which is below any usable line, and a drip of single bytes does not reach it.
constexpr std::uint32_t progress_bytes_min = 8 * 1024;

}  // namespace

std::span<char> partial_input::lend_line(publisher& owner, std::uint32_t bytes, instant now) {
  flow_control& shared = owner.flow();
  line_payer_ = owner.terms().account;
  buffer* const block = shared.memory_use.lines_are_full(line_payer_)
                            ? nullptr
                            : shared.memory.take(std::max<std::uint32_t>(bytes, 1));
  if (block == nullptr) return {};
  line_ = slice(*block, block->bytes, 0);
  shared.inputs.on_line(owner, line_.footprint(), now);
  return {reinterpret_cast<char*>(block->bytes), bytes};
}

void partial_input::return_line(publisher& owner) noexcept {
  owner.flow().inputs.on_whole_line(owner, line_payer_, line_.footprint(), has_message());
  line_ = slice();
}

void partial_input::begin(publisher& owner, const protocol::publish_op& op) {
  message_ = owner.flow().messages.take();
  message_->begin(op);
  message_->speed.on_begin(owner.flow().tasks.now());
  message_->noted_missing = op.total_size;
}

partial_input::room partial_input::make_room(publisher& owner, const slice& piece,
                                             std::string_view& input, instant now) {
  flow_control& shared = owner.flow();
  stored_message& message = *message_;
  if (message.noted_missing - message.missing() >= progress_bytes_min) {
    message.noted_missing = message.missing();
    owner.partial_since = now;
  }
  // Most of a large payload stays where the transport has put it; only its last byte never does. A
  // piece is charged with its whole block, so it must fill more than half of it. A payload that is
  // as long as the block may also begin and end with smaller pieces.
  const bool may_refer = message.is_large() && message.room() == 0 && message.missing() > 0 &&
                         piece.owner()->home == &shared.memory && shared.memory_use.has_plenty();
  const std::size_t size =
      may_refer ? std::min<std::size_t>(input.size(), message.missing() - 1) : 0;
  const bool spans_block = may_refer && message.total_size() >= piece.footprint();
  const bool is_at_edge = spans_block && (!message.has_block() || size < input.size());
  const bool stays = may_refer && (is_at_edge ? edge_fraction : 2) * size > piece.footprint();
  // A short beginning gets a short block, so that the next piece can stay.
  const bool is_long = is_at_edge && message.total_size() >= arena::block_bytes_max;
  const auto copied =
      is_long && size == input.size() ? static_cast<std::uint32_t>(size) : message.missing();
  if (!stays && !message.needs_block()) return room::copied;
  const bool needs_block = !stays || !message.has_block();
  if (!shared.inputs.may_gather(owner, message, now) ||
      (needs_block && !message.grow(shared.memory, stays ? 0 : copied)))
    return room::none;
  if (needs_block) shared.inputs.on_grown(owner, message.last_block_bytes(), now);
  if (!stays) return room::copied;
  input = input.substr(0, size);
  const auto begin = static_cast<std::size_t>(as_bytes(input).data() - piece.data());
  message.refer(piece.part(static_cast<std::uint32_t>(begin),  //
                           static_cast<std::uint32_t>(input.size())));
  shared.inputs.on_grown(owner, message.last_block_bytes(), now);
  return room::referred;
}

stored_handle partial_input::finish(publisher& owner) noexcept {
  message_->finish();
  owner.flow().inputs.on_whole_message(owner, *message_);
  return std::move(message_);
}

void partial_input::release(publisher& owner) noexcept {
  if (has_line()) return_line(owner);
  if (has_message()) owner.flow().inputs.on_whole_message(owner, *message_);
  message_.reset();
}

}  // namespace wirebird::broker
