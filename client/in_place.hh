// The short paths of a message through shared memory, which are inline so that they become part of
// the API's functions. They keep no state of their own: each call tests that nothing else is due,
// and otherwise leaves all work to the general path.
#pragma once

#include "client/channel/shm_channel.hh"
#include "client/operation_stream.hh"
#include "client/plain_message.hh"
#include "client/put_message.hh"
#include "client/session.hh"

#include <cstddef>
#include <string_view>
#include <utility>

namespace wirebird::client {

[[gnu::always_inline]] inline bool operation_stream::write_in_place(
    const protocol::message_view& message, bool more_follows) noexcept {
  shm_channel& rings = *rings_;
  char* const begin = rings.reserve(encoded_bytes_max(message));
  if (begin == nullptr) return false;
  const auto size = static_cast<std::size_t>(put_message(begin, message) - begin);
  rings.commit(size);
  unsent_ += size;
  if (more_follows && unsent_ < ring_batch_bytes) return true;
  unsent_ = deferred_ = 0;
  rings.flush();
  return true;
}

[[gnu::always_inline]] inline found_in_place operation_stream::read_in_place(operation& into,
                                                                             auto wants) noexcept {
  if (unsent_ > 0 || !input_.empty() || needed_ != 1) return found_in_place::other;
  shm_channel& rings = *rings_;
  rings.consume(std::exchange(parsed_, 0));
  std::string_view input = unparsed_;
  if (input.empty()) {
    if (!rings.can_peek(1)) return found_in_place::other;
    input = rings.peek();
    if (input.empty()) return found_in_place::nothing;
    has_progress_ = true;
  }
  const std::size_t size = plain_message_parser(input).parse(into);
  if (size == 0 || size > input.size() || !wants(into)) return found_in_place::other;
  parsed_ = size;
  unparsed_ = {input.data() + size, input.size() - size};
  return found_in_place::message;
}

inline bool operation_stream::rests(clock::time_point now) noexcept {
  return rings_->rests(now);
}

[[gnu::always_inline]] inline bool session::publish_in_place(const protocol::message_view& message,
                                                             bool more_follows) noexcept {
  if (!link_->io().write_in_place(message, more_follows)) return false;
  unconfirmed_ = unconfirmed::messages;
  flush_ping_ = 0;
  return true;
}

[[gnu::always_inline]] inline found_in_place session::next_in_place(operation& into) noexcept {
  if (calls_ || !pending_.empty() || !set_aside_.empty()) return found_in_place::other;
  const found_in_place found = link_->io().read_in_place(
      into, [this](const operation& message) { return has_subscription(message.subscription); });
  is_handling_ = found == found_in_place::message;
  return found;
}

// The coarse clock can make a check of the socket or a PING late by a tick of the kernel.
inline bool session::rests() noexcept {
  const clock::time_point now = coarse_now();
  return link_->io().rests(now) && link_->is_in_time(now);
}

}  // namespace wirebird::client
