#include "dataplane/stream/translating_filter.hh"

#include "dataplane/stream/pack.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::stream {

namespace {
/// Beyond so many marks, small flushes share one.
constexpr std::size_t exact_marks_max = 16;
}  // namespace

translating_filter::translating_filter(connection& below, arena& memory, timer_wheel& timers,
                                       scheduler& tasks) noexcept
    : filter(below, *this, memory), memory_(memory), timers_(timers), tasks_(tasks) {
  clear_handler();
}

void translating_filter::take_turn_at(instant time) noexcept {
  if (phase_ != phase::open && phase_ != phase::draining) return;
  if (!turn_.is_armed() || time < turn_.deadline()) timers_.arm(turn_, time);
}

void translating_filter::take_turn(instant now) {
  if (phase_ != phase::open && phase_ != phase::draining) return;
  if (tasks_.reassign(step_, meter_.class_at(now, false))) return;
  if (phase_ == phase::draining && now >= close_by_) return abort(now);
  write(now);
  slice_queue nothing;
  if (read(nothing, now)) below().resume_reading();
}

void translating_filter::wake() noexcept {
  is_held_ = is_drained_ = false;
  take_turn_soon();
}

// Input. The connection below stays paused while anything here waits for the session, so its end of
// stream never overtakes bytes.

void translating_filter::on_bytes(slice_queue& unread, instant now) {
  if (!read(unread, now)) below().pause_reading();
}

bool translating_filter::read(slice_queue& wire, instant now) {
  is_drained_ = decode_and_offer(wire, now);
  if (is_open() && !is_paused_ && !is_offer_due_) tell_input_end(now);
  if (!is_open()) decoded_.clear();
  if (!decoded_.empty()) static_cast<void>(pack(decoded_, memory_));
  if (is_open() && !input_end_) return is_drained_ && may_decode();
  wire.consume(wire.size());
  return !is_open() || !is_paused_;
}

bool translating_filter::may_decode() const noexcept {
  return is_open() && !is_paused_ && !is_held_ && !input_end_ &&
         decoded_.size() < input_block_bytes;
}

void translating_filter::offer(const slice_queue& wire, std::size_t new_bytes, instant now) {
  offered_wire_ = &wire;
  meter_.measure(tasks_, new_bytes, [&] {
    user().on_bytes(decoded_, now);
    return !is_paused_;
  });
  offered_wire_ = nullptr;
}

pending_input translating_filter::pending() const noexcept {
  if (!is_open()) return {};
  pending_input all = input_end_ ? pending_input{.has_end = true} : filter::pending();
  if (offered_wire_ != nullptr) {
    all.bytes += offered_wire_->size();
    return all;
  }
  if (is_paused_ || is_offer_due_) all.bytes += decoded_.size();
  // A decoder may have taken input of which it has not returned everything yet.
  if (all.bytes == 0 && !input_end_ && (is_held_ || !is_drained_)) all.bytes = 1;
  return all;
}

/// returns: whether decode() needs more input.
bool translating_filter::decode_and_offer(slice_queue& wire, instant now) {
  if (is_open() && !is_paused_ && std::exchange(is_offer_due_, false) && !decoded_.empty())
    offer(wire, 0, now);
  const bool is_short = memory_.used_bytes() > memory_.limit_bytes() / 4;
  const std::uint32_t room_min = is_short ? 1 : room_wanted();
  const std::uint32_t block_bytes =
      is_short ? arena::block_bytes_min : std::max(input_block_bytes, 4 * room_min);
  for (std::size_t total = 0; may_decode(); total += block_bytes) {
    if (total > input_block_bytes && !tasks_.has_time()) {
      take_turn_soon();
      break;
    }
    buffer* const block = memory_.take(block_bytes);
    if (block == nullptr) {
      retry_later(now);
      break;
    }
    slice piece(*block, block->bytes, 0);
    mutable_bytes room(block->bytes, block_bytes);
    while (room.size() >= room_min && may_decode()) {
      const std::size_t count = decode(wire, room, now);
      if (count == 0) break;
      piece.extend(static_cast<std::uint32_t>(count));
      room = room.subspan(count);
    }
    if (piece.empty()) return true;
    decoded_.push_back(std::move(piece));
    if (is_open() && !is_paused_) offer(wire, block_bytes - room.size(), now);
    if (room.size() >= room_min) return true;
  }
  return false;
}

std::size_t translating_filter::decode_clear(slice_queue& wire, mutable_bytes room) noexcept {
  if (wire.empty()) return 0;
  const std::size_t count = std::min<std::size_t>(wire.front().size(), room.size());
  std::memcpy(room.data(), wire.front().data(), count);
  wire.consume(count);
  return count;
}

void translating_filter::pause_reading() noexcept {
  is_paused_ = true;
  if (is_open()) below().pause_reading();
}

void translating_filter::resume_reading() noexcept {
  is_paused_ = false;
  is_offer_due_ = true;
  take_turn_soon();
}

void translating_filter::hold_input() noexcept {
  is_held_ = true;
  if (is_open()) below().pause_reading();
}

void translating_filter::on_end_of_stream(instant) {
  end_input(end_reason::peer_closed);
}

void translating_filter::end_input(end_reason reason) noexcept {
  if (input_end_) return;
  input_end_ = reason;
  take_turn_soon();
}

void translating_filter::tell_input_end(instant now) {
  if (!input_end_ || std::exchange(is_end_told_, true)) return;
  if (!has_user()) return close(now);
  if (input_end_ == end_reason::peer_closed) return user().on_end_of_stream(now);
  close(now);
  handler& session = user();
  clear_handler();
  session.on_ended(*input_end_, now);
}

// Output.

void translating_filter::flush(instant now) {
  if (!is_open()) return;
  meter_.on_output();
  flushed_to_ = output().end_position();
  write(now);
}

void translating_filter::on_progress(instant now) {
  release_acknowledged();
  write(now);
  if (has_user()) user().on_progress(now);
}

void translating_filter::write(instant now) {
  const std::uint64_t turn_end = encoded_to_ + turn_bytes_max;
  // on_progress() continues with what is left.
  while (encoded_to_ < std::min(flushed_to_, turn_end)) {
    const std::uint64_t begin = encoded_to_;
    const std::uint64_t end = std::min(flushed_to_, begin + room_below());
    while (encoded_to_ < end) {
      const std::size_t count = encode(encoded_to_, end - encoded_to_, now);
      if (phase_ == phase::closed) return;
      if (count == 0) break;
      encoded_to_ += count;
      add_mark();
    }
    if (encoded_to_ == begin) break;
    below().flush(now);
    release_acknowledged();
  }
  if (phase_ != phase::draining) return;
  if (encoded_to_ < flushed_to_) return take_turn_at(close_by_);
  phase_ = phase::closed;
  turn_.disarm();
  encode_end(now);
  below().close(now);
}

std::size_t translating_filter::sent_bytes() const noexcept {
  return as_plain_bytes(filter::sent_bytes());
}

std::size_t translating_filter::buffer_allowance() const noexcept {
  return as_plain_bytes(filter::buffer_allowance());
}

// The transport holds more of the session's bytes if the filter compresses them.
std::size_t translating_filter::as_plain_bytes(std::size_t encoded_bytes) const noexcept {
  if (marks_.size() < 2) return encoded_bytes;
  const mark& first = marks_[0];
  const mark& last = marks_[marks_.size() - 1];
  const std::uint64_t encoded = std::max<std::uint64_t>(last.encoded - first.encoded, 1);
  return std::max<std::uint64_t>(encoded_bytes,
                                 encoded_bytes * (last.plain - first.plain) / encoded);
}

/// returns: bytes to encode now: a whole batch or none, so that records and frames stay large.
std::size_t translating_filter::room_below() noexcept {
  const bool is_short = memory_.used_bytes() > memory_.limit_bytes() / 2;
  const std::size_t batch = is_short ? ahead_bytes_min : ahead_bytes_max;
  // After close(), only what the transport has taken can outlast close_time_max.
  const std::size_t kept = phase_ == phase::draining && !is_short ? below().buffer_allowance() : 0;
  return below().output().size() < std::max(below().sent_bytes() + batch / 2, kept) ? batch : 0;
}

std::size_t translating_filter::encode_clear(std::uint64_t position, std::size_t count,
                                             instant now) {
  const auto size = static_cast<std::uint32_t>(std::min(count, ahead_bytes_min));
  const mutable_bytes room = below().output().reserve(size);
  if (room.empty()) {
    retry_later(now);
    return 0;
  }
  output().read(position, room.first(size));
  below().output().commit(size);
  return size;
}

void translating_filter::add_mark() {
  const mark latest{encoded_to_, below().output().end_position()};
  const std::size_t count = marks_.size();
  if (count >= exact_marks_max && latest.plain - marks_[count - 2].plain <= ahead_bytes_min)
    marks_.back() = latest;
  else
    marks_.push_back(mark(latest));
}

void translating_filter::release_acknowledged() noexcept {
  const std::uint64_t acknowledged = below().output().begin_position();
  for (; !marks_.empty() && marks_.front().encoded <= acknowledged; marks_.pop_front())
    output().acknowledge(marks_.front().plain);
  marks_.shrink_if_empty_above(exact_marks_max);
}

void translating_filter::continue_on(connection& inserted) noexcept {
  for (; !marks_.empty(); marks_.pop_front()) output().acknowledge(marks_.front().plain);
  set_below(inserted);
}

// The end.

void translating_filter::close(instant now) {
  if (!is_open()) return;
  phase_ = phase::draining;
  close_by_ = now + close_time_max;
  flushed_to_ = output().end_position();
  below().resume_reading();
  write(now);
}

void translating_filter::abort(instant now) {
  if (phase_ == phase::gone) return;
  phase_ = phase::closed;
  turn_.disarm();
  marks_.clear();
  output().clear();
  flushed_to_ = encoded_to_;
  below().abort(now);
}

/// Without a session, the timeout of the handshake limits the time.
bool translating_filter::on_peer_gone(instant now) {
  return is_open() && (has_user() ? user().on_peer_gone(now) : pending().bytes > 0);
}

void translating_filter::on_ended(end_reason reason, instant now) {
  phase_ = phase::gone;
  turn_.disarm();
  if (has_user()) user().on_ended(reason, now);
  clear_handler();
  decoded_.clear();
  output().clear();
  on_gone(reason, now);
}

}  // namespace wirebird::stream
