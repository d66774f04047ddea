#include "dataplane/mqtt/backlog_turns.hh"

#include "dataplane/base/check.hh"

#include <algorithm>

namespace wirebird::mqtt {

namespace {

/// An eighth of what the engine buffers for a link. One turn may begin whatever its size.
constexpr std::size_t burst_bytes_max = std::size_t{8} * 1024 * 1024;
/// With this, the turns have at most two default windows, even if the messages are much larger than
/// the recent ones.
constexpr std::size_t assumed_message_bytes_min = 4096;
/// The places of so many messages take less memory than their session, so they need no budget.
constexpr std::size_t short_backlog_max = 64;

}  // namespace

void backlog_turns::wait(turn& own, std::size_t messages, continuation begin) {
  WIREBIRD_ASSERT(own.messages == 0 && messages > 0);
  own = {messages, ++last_number_};
  waiting_.emplace(std::pair(messages, own.number), waiter{&own, std::move(begin)});
  serve_soon();
}

void backlog_turns::on_message(turn& own, std::size_t bytes) {
  WIREBIRD_ASSERT(own.messages > 0 && own.number == 0);
  --own.messages;
  --expected_messages_;
  message_bytes_ = std::max({bytes, message_bytes_ / 16 * 15, assumed_message_bytes_min});
  serve_soon();
}

void backlog_turns::end(turn& own) {
  if (own.number != 0)
    waiting_.erase({own.messages, own.number});
  else
    expected_messages_ -= own.messages;
  own = {};
  serve_soon();
}

void backlog_turns::change_place_bytes(std::size_t before, std::size_t after) {
  place_bytes_ += after - before;
  if (after < before) serve_soon();
}

bool backlog_turns::may_begin() const noexcept {
  if (waiting_.empty()) return false;
  const std::size_t smallest = waiting_.begin()->first.first;
  if (smallest > short_backlog_max &&
      place_bytes_ > worker_.rules.heap_bytes_max / 8 / worker_.server().workers)
    return false;
  const std::size_t messages = expected_messages_ + smallest;
  return expected_messages_ == 0 || messages <= burst_bytes_max / message_bytes_;
}

void backlog_turns::serve_soon() {
  if (will_serve_ || !may_begin()) return;
  will_serve_ = true;
  worker_.soon([this] {
    will_serve_ = false;
    if (!may_begin()) return;
    const waiter next = std::move(waiting_.extract(waiting_.begin()).mapped());
    next.own->number = 0;
    expected_messages_ += next.own->messages;
    next.begin();
    serve_soon();
  });
}

}  // namespace wirebird::mqtt
