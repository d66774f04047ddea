#include "dataplane/broker/memory/stored_message.hh"

#include "dataplane/broker/memory/memory_budget.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::string_view line_end = "\r\n";

/// requires: room behind it in its block.
void extend(slice& piece, std::string_view bytes) noexcept {
  std::memcpy(const_cast<std::uint8_t*>(piece.data()) + piece.size(), bytes.data(), bytes.size());
  piece.extend(static_cast<std::uint32_t>(bytes.size()));
}

}  // namespace

bool stored_message::copy(std::string_view text, arena& memory) {
  buffer* const block = memory.take(static_cast<std::uint32_t>(text.size()));
  if (block == nullptr) return false;
  extend(pieces_.emplace_back(*block, block->bytes, 0), text);
  return true;
}

bool stored_message::copy(std::span<const slice> pieces, arena& memory) {
  for (const slice& piece : pieces) {
    if (copy(as_text(piece.bytes()), memory)) continue;
    clear();
    return false;
  }
  return true;
}

void stored_message::begin(const protocol::publish_op& op) {
  // An HPUB without a byte of headers is delivered as a PUB.
  protocol::publish_op canonical = op;
  canonical.has_headers = op.header_size > 0;
  line_.resize(protocol::size_of(canonical));
  protocol::write(line_.data(), canonical);
  const char* const subject = line_.data() + (canonical.has_headers ? 5 : 4);
  const char* const reply = subject + op.subject.size() + 1;
  const char* const body = op.reply.empty() ? reply : reply + op.reply.size() + 1;
  const auto sizes_bytes = static_cast<std::uint32_t>(line_.data() + line_.size() - body);
  item_ = {.subject = {subject, op.subject.size()},
           .reply = {reply, op.reply.size()},
           .body = body,
           .body_bytes = static_cast<std::uint32_t>(sizes_bytes + op.total_size + line_end.size()),
           .header_size = op.header_size,
           .total_size = op.total_size};
  missing_ = op.total_size;
  room_ = 0;
}

bool stored_message::grow(arena& memory, std::uint32_t payload) {
  const auto end_bytes = static_cast<std::uint32_t>(line_end.size());
  const auto line_bytes = pieces_.empty() ? static_cast<std::uint32_t>(line_.size()) : 0;
  const std::uint32_t wanted = std::min(line_bytes + payload + end_bytes, arena::block_bytes_max);
  buffer* const block = memory.take(wanted);
  if (block == nullptr) return false;
  slice& added = pieces_.emplace_back(*block, block->bytes, 0);
  if (line_bytes > 0) extend(added, line_);
  // The CR LF never needs a block of its own: the last block holds some payload with it.
  room_ = std::min(missing_, wanted - line_bytes);
  if (room_ == missing_) room_ = std::min(missing_, wanted - line_bytes - end_bytes);
  return true;
}

void stored_message::append(std::string_view bytes) noexcept {
  if (bytes.empty()) return;
  extend(pieces_.back(), bytes);
  missing_ -= static_cast<std::uint32_t>(bytes.size());
  room_ -= static_cast<std::uint32_t>(bytes.size());
}

void stored_message::refer(slice payload) {
  missing_ -= payload.size();
  room_ = 0;
  pieces_.push_back(std::move(payload));
}

void stored_message::finish() noexcept {
  extend(pieces_.back(), line_end);
}

std::string_view stored_message::payload_front(std::string_view otherwise) const noexcept {
  if (pieces_.empty()) return otherwise;
  const std::string_view behind_line = as_text(pieces_.front().bytes()).substr(line_.size());
  if (!behind_line.empty()) return behind_line;
  return pieces_.size() > 1 ? as_text(pieces_[1].bytes()) : otherwise;
}

std::size_t stored_message::block_bytes() const noexcept {
  std::size_t sum = 0;
  for (const slice& piece : pieces_) sum += piece.footprint();
  return sum;
}

protocol::batch_item stored_message::item() const noexcept {
  protocol::batch_item whole = item_;
  whole.body = text() + (item_.body - line_.data());
  return whole;
}

void stored_message::refer_to(stream::send_queue& out, std::uint32_t from) const {
  for (const slice& piece : pieces_) {
    const std::uint32_t hidden = std::min(from, piece.size());
    from -= hidden;
    if (hidden < piece.size()) out.append(piece.part(hidden, piece.size() - hidden));
  }
}

stored_handle stored_message_pool::take() {
  if (idle_.empty()) return stored_handle(new stored_message, {this});
  stored_handle taken(idle_.back().release(), {this});
  idle_.pop_back();
  return taken;
}

stored_handle stored_message_pool::copy_of(std::string_view bodies) {
  if (budget_.output_is_full() && !budget_.may_use_spare(bodies.size())) return nullptr;
  stored_handle made = take();
  return made->copy(bodies, memory_) ? std::move(made) : nullptr;
}

// The arena counts whole blocks, so this also bounds what references hold beyond their text.
stored_handle stored_message_pool::reference_to(std::string_view bodies) {
  constexpr std::size_t plentiful_divisor = 64;
  if (memory_.used_bytes() > memory_.limit_bytes() / plentiful_divisor || !budget_.has_plenty())
    return nullptr;
  slice received = memory_.slice_of(as_bytes(bodies));
  if (received.empty()) return nullptr;
  stored_handle made = take();
  made->pieces_.push_back(std::move(received));
  return made;
}

stored_handle share(const stored_handle& held) noexcept {
  ++held->more_holders_;
  return stored_handle(held.get(), held.get_deleter());
}

void give_back_message::operator()(stored_message* returned) const noexcept {
  if (returned->more_holders_ > 0) {
    --returned->more_holders_;
    return;
  }
  std::unique_ptr<stored_message> owned(returned);
  owned->clear();
  if (pool->idle_.size() < stored_message_pool::idle_max) pool->idle_.push_back(std::move(owned));
}

}  // namespace wirebird::broker
