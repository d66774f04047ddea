// The bytes of a tls_connection in both directions.
#include "dataplane/base/prefetch.hh"
#include "dataplane/tls/tls_connection.hh"

#include <algorithm>
#include <array>
#include <span>

namespace wirebird::tls {

namespace {

/// The queues of the connection below, as an engine sees them.
class queue_wire final : public wire {
 public:
  /// `early`: has input that came with the end of the handshake. Each pointer may be null.
  explicit queue_wire(stream::send_queue& output, slice_queue* input = nullptr,
                      handshake* early = nullptr) noexcept
      : output_(output), input_(input), early_(early) {}

  std::size_t unread() const noexcept override {
    return early().size() + (input_ == nullptr ? 0 : input_->size());
  }
  byte_view front() const noexcept override {
    return early().empty() ? input_->front().bytes() : early();
  }
  void consume(std::size_t count) noexcept override {
    if (early().empty()) return input_->consume(count);
    early_->consume(count);
  }
  mutable_bytes append(std::size_t count) override {
    const auto size = static_cast<std::uint32_t>(count);
    const mutable_bytes room = output_.reserve(size);
    if (room.empty()) return {};
    output_.commit(size);
    return room.first(size);
  }

 private:
  byte_view early() const noexcept { return early_ == nullptr ? byte_view() : early_->unused(); }

  stream::send_queue& output_;
  slice_queue* input_;
  handshake* early_;
};

/// returns: the runs of `size` bytes from `position` on; none if `room` has too few places.
std::span<const byte_view> runs_of(stream::send_queue& queue, std::uint64_t position,
                                   std::size_t size, std::span<byte_view> room) noexcept {
  const std::size_t count = queue.gather(position, room);
  for (std::size_t i = 0; i < count; size -= room[i++].size()) {
    if (room[i].size() < size) continue;
    room[i] = room[i].first(size);
    return room.first(i + 1);
  }
  return {};
}

}  // namespace

void tls_connection::prefetch_state() const noexcept {
  prefetch_bytes<sizeof(tls_connection)>(this);
}

void tls_connection::expect_bytes(byte_view) noexcept {
  filter::prefetch_state();
  if (state_ != state::secured) return;  // a helper may have the engine
  engine_.prefetch_for_read();
  // The input of a quiet client is usually answered at once.
  own_output().prefetch();
}

void tls_connection::prefetch_output() const noexcept {
  prefetch_bytes<sizeof(tls_connection)>(this);
  if (state_ == state::secured) {
    own_output().prefetch();
    engine_.prefetch_for_write();
  }
  filter::prefetch_output();
}

std::size_t tls_connection::decode(slice_queue& input, mutable_bytes room, instant now) {
  if (state_ == state::secured) [[likely]]
    return decrypt(input, room, now);
  if (state_ == state::silent && !input.empty()) on_first_byte(*input.front().data(), now);
  if (state_ == state::plain && is_open()) return decode_clear(input, room);
  if (state_ == state::gathering) gather(input, now);
  if (state_ == state::stepping && !input.empty()) hold_input();
  return 0;
}

std::size_t tls_connection::decrypt(slice_queue& input, mutable_bytes room, instant now) {
  if (handshake_ != nullptr && handshake_->unused().empty()) handshake_.reset();
  const bool has_input = !input.empty();
  if (!has_input && handshake_ == nullptr && !engine_.has_text()) return 0;
  if (has_input && records_in_turn_ >= records_per_turn) {
    records_in_turn_ = 0;
    below().resume_reading();  // offers the rest again
    return 0;
  }
  queue_wire over(below().output(), &input, handshake_.get());
  const engine::reading got = engine_.read(over, room, now);
  if (has_input) has_input_left_ = !input.empty();
  records_in_turn_ = has_input_left_ ? records_in_turn_ + got.records : 0;
  counts().records_in.add(got.records);
  decrypted_bytes_ += got.bytes;
  if (got.ended != outcome::done) end_reading(got.ended, now);
  if (is_end_deferred_ && !engine_.has_text()) on_end_of_stream(now);
  return got.bytes;
}

void tls_connection::end_reading(outcome ended, instant now) {
  constexpr auto reason = stream::end_reason::bad_record;
  switch (ended) {
    case outcome::done: return;
    case outcome::needs_input:
      // Six bytes of a stranger make the engine hold memory for a whole record.
      if (decrypted_bytes_ < stranger_bytes_max && engine_.is_within_record() &&
          stage_.around_.is_heap_full())
        fail(counts().records_no_memory, reason, "TLS error: no memory for a record", now);
      return;
    case outcome::closed: has_peer_ended_ = true; return end_input(stream::end_reason::peer_closed);
    case outcome::failed:
      return fail(counts().bad_records, reason, "TLS error: " + engine_.take_error(), now);
    case outcome::renegotiation:
      return fail(counts().renegotiations, reason, "TLS error: no renegotiation", now);
    case outcome::flood:
      return fail(counts().control_floods, reason, "TLS error: too many records without data", now);
  }
}

std::size_t tls_connection::encode(std::uint64_t position, std::size_t count, instant now) {
  if (position < clear_until_)
    return encode_clear(position, std::min<std::uint64_t>(count, clear_until_ - position), now);
  if (state_ == state::secured) [[likely]]
    return encrypt(position, count, now);
  // Output waits for the handshake. It is dropped if there will be no keys for it.
  return is_in_handshake() && is_open() ? 0 : count;
}

std::size_t tls_connection::encrypt(std::uint64_t position, std::size_t count, instant now) {
  const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(count, record_text_bytes_max));
  const auto expected = static_cast<std::uint32_t>(
      std::min<std::size_t>(count + record_overhead_max, arena::block_bytes_max));
  // Room first: a record that is encrypted has used up its number and cannot be made again.
  if (below().output().reserve(size + record_overhead_max, expected).empty()) {
    retry_later(now);
    return 0;
  }
  std::array<std::uint8_t, record_text_bytes_max> joined;
  std::array<byte_view, record_runs_max> runs;
  std::span<const byte_view> text = runs_of(output(), position, size, runs);
  if (text.empty()) {
    output().read(position, {joined.data(), size});
    runs.front() = {joined.data(), size};
    text = std::span(runs).first(1);
  }
  queue_wire over(below().output());
  if (engine_.write(over, text))
    counts().records_out.add();
  else
    fail(counts().bad_records, stream::end_reason::bad_record, "TLS error: cannot write a record",
         now);
  return size;
}

void tls_connection::encode_end(instant) {
  if (state_ != state::secured) return;
  queue_wire over(below().output());
  engine_.close(over);
}

}  // namespace wirebird::tls
