// The bytes of a tls_connection in both directions.
#include "dataplane/tls/tls_connection.hh"

#include <algorithm>
#include <array>
#include <cstring>

namespace wirebird::tls {

namespace {

/// The queues of the connection below, as an engine sees them.
class queue_wire final : public wire {
 public:
  /// `early`: has input that came with the end of the handshake. Each pointer may be null.
  explicit queue_wire(stream::send_queue& output, slice_queue* input = nullptr,
                      handshake* early = nullptr) noexcept
      : output_(output), input_(input), early_(early) {}

  std::size_t take(mutable_bytes room) override {
    std::size_t taken = early_ == nullptr ? 0 : early_->take_unused(room);
    while (input_ != nullptr && !input_->empty() && taken < room.size()) {
      const std::size_t count = std::min<std::size_t>(input_->front().size(), room.size() - taken);
      std::memcpy(room.data() + taken, input_->front().data(), count);
      input_->consume(count);
      taken += count;
    }
    return taken;
  }

  bool put(byte_view bytes) override { return output_.append_copy(bytes); }

 private:
  stream::send_queue& output_;
  slice_queue* input_;
  handshake* early_;
};

}  // namespace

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
  if (handshake_ != nullptr && handshake_->unused() == 0) handshake_.reset();
  const bool has_input = !input.empty();
  if (!has_input && handshake_ == nullptr && !engine_.has_text()) return 0;
  if (has_input && records_in_turn_ >= records_per_turn) {
    records_in_turn_ = 0;
    below().resume_reading();  // offers the rest again; a pause would lose it to a reset
    return 0;
  }
  queue_wire over(below().output(), &input, handshake_.get());
  const engine::reading got = engine_.read(over, room, now);
  if (has_input) has_input_left_ = !input.empty();
  records_in_turn_ = has_input_left_ ? records_in_turn_ + got.records : 0;
  counts().records_in.add(got.records);
  if (got.ended != outcome::done) end_reading(got.ended, now);
  if (is_end_deferred_ && !engine_.has_text()) on_end_of_stream(now);
  return got.bytes;
}

void tls_connection::end_reading(outcome ended, instant now) {
  constexpr auto reason = stream::end_reason::bad_record;
  switch (ended) {
    case outcome::done:
    case outcome::needs_input: return;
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
  byte_view text;
  if (output().gather(position, {&text, 1}) == 0 || text.size() < size) {
    output().read(position, {joined.data(), size});
    text = joined;
  }
  queue_wire over(below().output());
  if (engine_.write(over, text.first(size)))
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
