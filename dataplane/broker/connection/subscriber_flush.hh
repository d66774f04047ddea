// The parts of a subscriber's flush that a lone message takes within its publisher's read. They are
// inline, so that they become one function with the code that reads the message.
#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

[[gnu::always_inline]] inline void subscriber::begin_flush(instant now) {
  flow_.flushes.before_flush(*this, unflushed_messages_, now);
  // Everything flushed before is acknowledged, so the time without progress begins here.
  if (output_->begin_position() >= flushed_to_) progress_at_ = now;
  if (output_->size() > stream::send_buffer_bytes) [[unlikely]]
    note_full_buffer(now);
  flushed_to_ = output_->end_position();
  if (unflushed_messages_ > 0) flow_.flushed.add(unflushed_since_, unflushed_messages_);
  unflushed_messages_ = 0;
  note_traffic();
}

// Direct bytes are sent before this returns, so no close, shutdown or new policy can find any.
bool subscriber::send_at_once(std::size_t bytes, std::size_t content_bytes, instant now,
                              const auto& write) {
  const auto least = static_cast<std::uint32_t>(bytes + outlet::slack_bytes);
  WIREBIRD_ASSERT(may_flush_at_once() && least <= arena::block_bytes_max);
  char* room = output_->empty() ? connection_->direct_room(least) : nullptr;
  const bool is_direct = room != nullptr;
  if (!is_direct) room = reinterpret_cast<char*>(output_->reserve(least).data());
  if (room == nullptr) return false;
  write(room);
  count_delivered(1, content_bytes, now, now);
  if (is_direct) {
    begin_flush(now);
    connection_->send_direct(bytes);
  } else {
    output_->commit(static_cast<std::uint32_t>(bytes));
    flush(now);
  }
  WIREBIRD_ASSERT(is_open());
  return true;
}

}  // namespace wirebird::broker
