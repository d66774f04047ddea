#include "dataplane/tcp/segments/receiver.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::tcp {
namespace {

/// What a connection may leave unread while there is much input. Hundreds of them then fit into the
/// memory, and a handler can still tell from this much whether the peer is fast.
constexpr std::uint32_t crowded_unread_bytes = 64 * 1024;
/// It is at most this part of the free memory, so that windows close before segments are dropped.
constexpr std::size_t crowded_fraction_of_free = 32;
/// Up to this round trip, such a window still carries 64 MB/s.
constexpr duration near_round_trip = std::chrono::milliseconds(1);

}  // namespace

receiver::receiver(environment& env, const handshake& agreed) noexcept
    : env_(env),
      agreed_(agreed),
      buffer_(env.input, env.settings.receive_buffer_bytes),
      quick_acks_(env.settings.quick_acks) {}

void receiver::start() noexcept {
  next_ = acked_ = agreed_.irs + 1;
  edge_ =
      next_ + std::min(receive_credit::first_window(env_.settings), limits::window_unscaled_max);
}

// RFC 9293 3.10.7.4, seventh. What lies in front of RCV.NXT has been here; what lies beyond the
// window is not ours to keep; the rest is.
receiver::taken receiver::take(const segment& arrived, frame&& packet, bool swallows) {
  const sequence start = arrived.seq + (arrived.has(flag::syn) ? 1U : 0U);
  const sequence end = start + arrived.payload_bytes;
  if (arrived.has(flag::fin) && end >= next_ && end <= edge_ && !fin_) fin_ = end;
  sequence stop = earlier(end, edge_);
  if (fin_) stop = earlier(stop, *fin_);
  const sequence first = later(start, next_);
  if (start < next_) on_repetition(arrived);
  if (stop < end || stop <= first) ack_owed_ = true;
  if (stop <= first) return taken::nothing;
  if (!closed_) {
    if (packet.attached_bytes() > 0)
      return keep_large(
          first,
          packet.attached().front().part(bytes_between(start, first), bytes_between(first, stop)),
          packet.marks().segment_bytes);
    packet.trim_front(arrived.header_bytes + bytes_between(start, first));
    packet.truncate(bytes_between(first, stop));
    return keep_frame(first, std::move(packet).into_slice());
  }
  // The handler reads no more. While our own last bytes are on their way the input is swallowed, so
  // that they arrive; after that a peer that goes on sending is told with a RST (RFC 2525 2.17).
  env_.counts.data_after_close.add();
  input_lost_ = true;
  if (!swallows) return taken::refused;
  if (first == next_) next_ = stop;
  ack_owed_ = true;
  return taken::nothing;
}

// RFC 2883 4: at once, once, and only the part that was here before.
void receiver::on_repetition(const segment& arrived) noexcept {
  ack_owed_ = true;
  if (!agreed_.sack_permitted || arrived.payload_bytes == 0) return;
  const sequence start = arrived.seq + (arrived.has(flag::syn) ? 1U : 0U);
  repeated_ = {start, earlier(start + arrived.payload_bytes, next_)};
}

std::uint8_t receiver::sack_blocks(std::span<sack_block> out) noexcept {
  std::uint8_t count = 0;
  if (has_repetition()) out[count++] = repeated_;
  if (!has_gap()) return count;
  return count + blocks_behind_gap(out.subspan(count));
}

receiver::taken receiver::keep_frame(sequence seq, slice bytes) {
  const bool keeps_up = complete_reads_ >= limits::reads_to_keep_up;
  // With much input, a copy may find no memory, and the handler reads in this iteration anyway.
  const bool waits = paused_ || (buffer_.unread_slices() >= limits::unread_slices_max &&
                                 !(keeps_up && env_.has_much_input()));
  const bool small = bytes.size() < bytes.footprint() / limits::small_fraction;
  // A session may leave a part of any text, so the last frames are for ACKs and output alone.
  std::size_t frames_min = env_.frames_low;
  if (!waits && seq == next_) {
    if (keeps_up)
      frames_min = env_.frames_low / 4;
    else if (buffer_.unread_bytes() == 0)
      frames_min = env_.frames_low / 2;
  }
  return keep(seq, std::move(bytes), (waits && small) || env_.frames.available() < frames_min);
}

/// The text lies in the memory for output, so it may wait there only while that has plenty.
receiver::taken receiver::keep_large(sequence seq, slice bytes, std::uint32_t segment_bytes) {
  ++unacked_segments_;  // it stands for two at least
  // A peer without SACK counts duplicate ACKs, so each merged segment earns one (RFC 5681 4.2).
  if (seq != next_ && !agreed_.sack_permitted)
    duplicates_owed_ +=
        (bytes.size() - 1) / (segment_bytes != 0 ? segment_bytes : full_segment(agreed_));
  const bool waits = paused_ || buffer_.is_behind();
  const bool wastes = bytes.footprint() > limits::footprint_per_byte * bytes.size();
  const bool copy =
      seq != next_ || !env_.frames.may_attach_input || (waits && (wastes || env_.memory_is_low()));
  if (!copy) buffer_.expect_large_text();
  return keep(seq, std::move(bytes), copy);
}

receiver::taken receiver::keep(sequence seq, slice bytes, bool copy) {
  const bool in_order = seq == next_;
  // A window cannot be taken back, but older windows must leave memory to the other connections.
  if (paused_ && copy && unread_bytes() >= crowded_unread_bytes &&
      env_.input.used_bytes() > env_.input.limit_bytes() / 2) [[unlikely]] {
    env_.counts.receive_dropped.add();
    ack_owed_ = true;
    return taken::nothing;
  }
  const bool repairs = in_order && has_gap();
  const auto how = copy ? receive_buffer::keeping::copy : receive_buffer::keeping::frame;
  const receive_buffer::taken kept = buffer_.take(seq, next_, std::move(bytes), how);
  next_ = next_ + kept.in_order;
  env_.counts.received_bytes.add(kept.in_order);
  env_.counts.copied_bytes.add(kept.copied);
  if (kept.refused) (in_order ? env_.counts.receive_dropped : env_.counts.reassembly_dropped).add();
  if (!in_order) {
    env_.counts.out_of_order.add();
    if (agreed_.sack_permitted && !has_repetition()) repeated_ = buffer_.out_of_order().repeated();
    duplicates_owed_ = std::min(duplicates_owed_ + 1, limits::duplicate_acks_per_flush);
    return taken::nothing;
  }
  if (kept.in_order > 0) {
    fresh_ = true;
    duplicates_owed_ = 0;  // for a gap that is filled now
  }
  const bool at_once = count_for_ack(repairs || kept.refused);
  if (kept.in_order == 0) return taken::nothing;
  return at_once ? taken::text : taken::lone_text;
}

bool receiver::is_ready_for(std::uint32_t bytes) const noexcept {
  return buffer_.holds_nothing() && !fin_ && !closed_ && !paused_ && next_ + bytes <= edge_ &&
         !env_.frames_are_low();
}

receiver::taken receiver::take_next(slice bytes) {
  next_ = next_ + bytes.size();
  env_.counts.received_bytes.add(bytes.size());
  buffer_.take_first(std::move(bytes));
  fresh_ = true;
  duplicates_owed_ = 0;
  return count_for_ack(false) ? taken::text : taken::lone_text;
}

bool receiver::count_for_ack(bool is_urgent) noexcept {
  ++unacked_segments_;
  const bool quick = quick_acks_ > 0;
  if (quick) --quick_acks_;
  // RFC 5681 4.2: at once when a gap closes, else every second segment, whatever its size: a peer
  // that sends small ones counts them in segments, too. "At once" is after the burst.
  // A peer that waits for its window gains nothing from an ACK before its input is read.
  const bool awaits_turn = full_windows_ == limits::full_windows_of_busy_peer && !paused_;
  const bool at_once =
      is_urgent || quick || (unacked_segments_ >= limits::segments_per_ack && !awaits_turn);
  if (at_once) ack_owed_ = true;
  return at_once;
}

bool receiver::reaches_fin() noexcept {
  if (end_of_stream_ || !fin_ || next_ != *fin_) return false;
  next_ = next_ + 1;
  edge_ = later(edge_, next_);
  end_of_stream_ = true;
  ack_owed_ = true;
  return true;
}

void receiver::give_up_gap() noexcept {
  if (!has_gap()) return;
  env_.counts.reassembly_timeouts.add();
  buffer_.drop_out_of_order();
  repeated_ = {};
}

bool receiver::resume() noexcept {
  paused_ = false;
  if (buffer_.unread_bytes() > 0) fresh_ = true;
  return fresh_ || end_of_stream_;
}

[[gnu::noinline]] void receiver::offer_front(stream::handler& user, std::size_t bytes,
                                             instant now) {
  slice_queue& front = env_.offered;
  slice_queue& unread = buffer_.unread();
  // The queue's own slices are not split: each half would count as a whole block, and a handler
  // that pauses often would have the buffer compacted again and again.
  for (std::size_t i = 0; front.size() < bytes; ++i) {
    const std::size_t size = std::min<std::size_t>(unread[i].size(), bytes - front.size());
    front.push_back(unread[i].part(0, static_cast<std::uint32_t>(size)));
  }
  user.on_bytes(front, now);
  unread.consume(bytes - front.size());
  front.consume(front.size());
}

stream::pending_input receiver::pending() const noexcept {
  if (offering_) return {withheld_bytes_, end_of_stream_};
  return {fresh_ || paused_ ? buffer_.unread_bytes() : 0, end_of_stream_};
}

receiver::offered receiver::offer(stream::handler& user, instant now) {
  if (!has_backlog()) return {};
  const std::uint32_t before = buffer_.unread_bytes();
  std::size_t bytes = before - left_bytes_;
  if (bytes > stream::policy::small_batch_bytes) bytes = std::min(bytes, meter.quantum(env_.tasks));
  const auto withheld = static_cast<std::uint32_t>(before - left_bytes_ - bytes);
  fresh_ = withheld > 0;
  if (before == 0) return {};
  offering_ = true;
  withheld_bytes_ = withheld;
  meter.measure(env_.tasks, bytes, [&] {
    env_.credit.on_input(credit_, env_.tasks.is_input_busy(), now);
    slice_queue& unread = buffer_.unread();
    if (withheld > 0)
      offer_front(user, before - withheld, now);
    else if (meter.is_lone(env_.tasks, before) && unread.slices() == 1 &&
             env_.settings.offers_lone_input && user.on_lone_input(unread.front().bytes(), now))
      unread.consume(before);
    else
      user.on_bytes(unread, now);
    return !paused_;
  });
  offering_ = false;
  left_bytes_ = paused_ ? 0 : buffer_.unread_bytes() - withheld;
  if (buffer_.unread_bytes() > withheld)
    complete_reads_ -= std::min(complete_reads_, limits::reads_to_keep_up);
  else if (complete_reads_ < UINT8_MAX)
    ++complete_reads_;
  discard();
  settle();
  const std::uint32_t read_bytes = before - std::min(before, buffer_.unread_bytes());
  return {paused_ ? read_bytes : static_cast<std::uint32_t>(bytes), read_bytes};
}

void receiver::settle() {
  const bool has_rest = buffer_.unread_bytes() > 0;
  env_.counts.copied_bytes.add(
      buffer_.settle(has_rest && env_.frames_are_low(), has_rest && env_.memory_is_low()));
}

bool receiver::tells_end_of_stream() noexcept {
  if (!end_of_stream_ || end_told_ || fresh_ || paused_ || closed_) return false;
  end_told_ = true;
  return true;
}

void receiver::close() noexcept {
  closed_ = true;
  discard();
}

/// Once the handler reads no more; not under the hands of a handler that is reading.
void receiver::discard() noexcept {
  if (!closed_ || offering_) return;
  if (buffer_.unread_bytes() > 0 || has_gap()) input_lost_ = true;
  buffer_.clear();
}

void receiver::end() noexcept {
  discard();
  buffer_.drop_out_of_order();
}

receiver::~receiver() {
  const std::uint32_t usual = env_.settings.receive_buffer_bytes;
  env_.window_growth_left += (buffer_.capacity() - usual) * limits::footprint_per_byte;
}

// A near peer gets the limit before it is paused, because a window cannot be taken back.
inline std::uint32_t receiver::crowded_window() const noexcept {
  if (!(paused_ || yields_) || !env_.has_much_input()) [[likely]]
    return 0;
  const std::size_t free_bytes = env_.input.limit_bytes() - env_.input.used_bytes();
  const auto part = static_cast<std::uint32_t>(
      std::min<std::size_t>(free_bytes / crowded_fraction_of_free, crowded_unread_bytes));
  return std::max(part, 4 * full_segment(agreed_));
}

// Behind a backlog, a window that opened with every quantum would make the peer's segments small.
std::uint32_t receiver::window_step(std::uint32_t mss) const noexcept {
  const std::uint32_t window = std::min(buffer_.capacity(), credit_.window());
  // A large step would leave much of a crowded window unused.
  if (const std::uint32_t most = crowded_window()) return std::min({window / 2, most / 2, mss});
  if (window < buffer_.capacity() && unread_bytes() > left_bytes_)
    return std::clamp(frame::attached_bytes_max, window / 4, window / 2);
  return has_backlog() ? window / 4 : std::min(window / 2, mss);
}

std::uint16_t receiver::advertise(std::uint32_t mss) noexcept {
  const sequence possible = possible_edge();
  if (possible != edge_ && bytes_between(edge_, possible) >= window_step(mss)) edge_ = possible;
  const std::uint32_t window = bytes_between(next_, edge_) >> shift();
  return static_cast<std::uint16_t>(std::min(window, limits::window_unscaled_max));
}

/// Where the right edge could be: behind what is free, and within what the field can say.
sequence receiver::possible_edge() const noexcept {
  if (awaits_link_) [[unlikely]]
    return edge_;
  // The beginning of a message takes no credit, because the message may be larger than the credit.
  // Nor does the input of a paused connection: a job that exits would lose what it could not send.
  std::uint32_t allowed = credit_.window() + (paused_ ? unread_bytes() : left_bytes_);
  if (const std::uint32_t most = crowded_window()) allowed = std::min(allowed, most + left_bytes_);
  return next_ + std::min({buffer_.free_bytes(), allowed - std::min(allowed, unread_bytes()),
                           limits::window_unscaled_max << shift()});
}

bool receiver::opens_window(std::uint32_t mss) noexcept {
  const std::uint32_t low =
      credit_.window() < buffer_.capacity() ? credit_.window() / 2 : buffer_.capacity() / 8;
  const std::uint32_t left = bytes_between(next_, edge_);
  if (left >= std::max(2 * mss, low) || bytes_between(edge_, possible_edge()) < window_step(mss)) {
    // The ACK that has waited for this read is due even without a larger window.
    return unacked_segments_ >= limits::segments_per_ack && !std::exchange(ack_owed_, true);
  }
  env_.counts.window_updates.add();
  ack_owed_ = true;
  return true;
}

[[gnu::noinline]] void receiver::renew_credit(const receive_credit::path& over,
                                              instant now) noexcept {
  if (bytes_between(next_, edge_) >= over.mss || credit_.window() >= buffer_.capacity())
    full_windows_ /= 2;
  else if (full_windows_ < limits::full_windows_of_busy_peer)
    ++full_windows_;
  else
    meter.on_throttled(now);
  const bool has_quiet_clients =
      env_.tasks.has_quiet_clients() && now < env_.credit.quiet_at() + stream::policy::active_time;
  yields_ = env_.has_much_input() && over.round_trip <= near_round_trip;
  env_.credit.renew(credit_, over, has_quiet_clients, now);
}

void receiver::grow_window(std::uint32_t read_bytes, duration round_trip, instant now) noexcept {
  if (!agreed_.shift) return;
  const std::uint32_t window = buffer_.capacity();
  const std::uint32_t more = growth_.on_read(read_bytes, window, round_trip, now) - window;
  const std::uint32_t pins = more * limits::footprint_per_byte;
  if (more == 0 || pins > env_.window_growth_left) return;
  env_.window_growth_left -= pins;
  buffer_.set_capacity(window + more);
}

void receiver::on_ack_sent(bool is_bare) noexcept {
  // One that acknowledges text in front of a gap is no duplicate: the peer does not count it.
  const bool counts = !is_bare || !owes_duplicates() || acked_ == next_;
  acked_ = next_;
  unacked_segments_ = 0;
  if (is_bare) repeated_ = {};
  if (!counts) return;
  if (is_bare && owes_duplicates()) --duplicates_owed_;
  ack_owed_ = false;
}

}  // namespace wirebird::tcp
