#include "dataplane/websocket/connection.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::websocket {

using stream::close_status;

namespace {
constexpr std::string_view end_of_request = "\r\n\r\n";
constexpr std::string_view invalid_compression = "invalid compressed data";
}  // namespace

connection::connection(stage& in, stream::connection& wire, instant now)
    : translating_filter(wire, in.memory_, in.timers_, in.tasks_), stage_(in) {
  stage_.timers_.arm(*this, now + stage_.options_.handshake_timeout);
}

std::size_t connection::decode(slice_queue& wire, mutable_bytes room, instant now) {
  if (expecting_ == expecting::request) read_request(wire, now);
  const std::size_t size = room.size();
  const std::uint64_t pongs_before = pongs_end_;
  while (expecting_ == expecting::frames && is_open() && !room.empty())
    if (!read_frame(wire, room, now)) break;
  if (pongs_end_ != pongs_before) below().flush(now);
  settle_place(now);
  return size - room.size();
}

// The opening handshake.

void connection::read_request(slice_queue& wire, instant now) {
  while (!wire.empty()) {
    const std::size_t known = request_.size();
    request_.append(as_text(wire.front().bytes()).substr(0, upgrade::head_bytes_max + 1 - known));
    const std::size_t end =
        request_.find(end_of_request, known - std::min(known, end_of_request.size()));
    if (end != request_.npos) request_.resize(end + end_of_request.size());
    wire.consume(request_.size() - known);
    // A TLS client never sends the empty line.
    const bool is_http = request_.front() >= 'A' && request_.front() <= 'Z';
    if (end != request_.npos || request_.size() > upgrade::head_bytes_max || !is_http)
      return answer_request(now);
  }
}

void connection::answer_request(instant now) {
  upgrade::outcome answer = upgrade::answer(request_, stage_.options_.handshake);
  stop_reading();
  counters& counts = stage_.counts_;
  const bool is_written = below().output().append_copy(as_bytes(answer.response));
  if (!answer.refusal.empty())
    return fail(answer.is_forbidden ? counts.forbidden_origins : counts.invalid_handshakes,
                close_status::none, answer.refusal);
  link_.cookies = std::move(answer.cookies);
  link_.forwarded_for = answer.forwarded_for;
  link_.is_leaf = answer.is_leaf;
  link_.is_mqtt = answer.is_mqtt;
  if (answer.has_no_masking) frames_.allow_unmasked();
  is_upgraded_ = true;
  link_.compresses = answer.compresses;
  if (link_.compresses) frames_.allow_compression();
  stream::handler* const session = is_written ? stage_.inside_.on_accepted(*this, now) : nullptr;
  if (session == nullptr) {
    counts.refused.add();
    return abort(now);
  }
  counts.handshakes.add();
  attach(*session);
  expecting_ = expecting::frames;
  below().flush(now);
}

void connection::on_timer(instant now) {
  if (expecting_ != expecting::request) return wake();
  if (now - deadline() > stall_time_min && !std::exchange(was_stalled_, true))
    return stage_.timers_.arm(*this, now + stage_.options_.handshake_timeout);
  fail(stage_.counts_.handshake_timeouts, close_status::none, "no request in time");
}

void connection::give_up(instant now) {
  if (expecting_ != expecting::request) return;
  stop_reading();
  close(now);
}

// Input.

bool connection::read_frame(slice_queue& wire, mutable_bytes& room, instant now) {
  if (inflater_.may_have_more()) {
    decompress({}, room);
    return true;
  }
  switch (frames_.next(wire)) {
    case frame_reader::event::need_more: turn_bytes_ = 0; return false;
    case frame_reader::event::data: {
      if (frames_.is_compressed()) return read_compressed(wire, room, now);
      const std::size_t count = frames_.peek(wire, room);
      frames_.skip(wire, count);
      room = room.subspan(count);
      break;
    }
    case frame_reader::event::message_end:
      if (inflater_.has_begun() && !inflater_.finish())
        fail(stage_.counts_.invalid_compression, close_status::invalid_payload,
             invalid_compression);
      inflater_.release();
      break;
    case frame_reader::event::ping:
      stage_.counts_.pings.add();
      owed_pong_ = frames_.control();
      write_owed_pong();
      break;
    case frame_reader::event::close:
      peer_status_ = frames_.status();
      stop_reading();
      end_input(stream::end_reason::peer_closed);
      break;
    case frame_reader::event::error:
      fail(stage_.counts_.invalid_frames, close_status::protocol_error, frames_.fault());
      break;
  }
  return true;
}

bool connection::read_compressed(slice_queue& wire, mutable_bytes& room, instant now) {
  const bool has_inflater = inflater_.has_begun() ||
                            ((is_stranger() || find_place(now)) && inflater_.begin(stage_.memory_));
  if (!has_inflater || turn_bytes_ >= compressed_per_turn_max) {
    turn_bytes_ = 0;
    hold_input();
    stage_.timers_.arm(*this, has_inflater ? instant{} : now + place_retry_time);
    return false;
  }
  std::array<std::uint8_t, 2048> unmasked;
  const std::size_t count = frames_.peek(wire, unmasked);
  frames_.skip(wire, decompress({unmasked.data(), count}, room));
  return true;
}

std::size_t connection::decompress(byte_view payload, mutable_bytes& room) {
  const inflater::step done = inflater_.run(payload, room);
  room = room.subspan(done.written);
  stage_.counts_.inflated_bytes.add(done.written);
  inflated_bytes_ += std::max(done.taken, done.written);
  turn_bytes_ += done.taken;
  if (!done.is_valid)
    fail(stage_.counts_.invalid_compression, close_status::invalid_payload, invalid_compression);
  else if (link_.awaits_login && inflated_bytes_ >= inflated_before_login_max)
    fail(stage_.counts_.invalid_compression, close_status::policy_violation,
         "too much compressed data before the login");
  return done.taken;
}

// Output.

std::size_t connection::encode(std::uint64_t position, std::size_t count, instant now) {
  const std::size_t plain = std::min(count, sent_payload_max);
  stream::send_queue& wire = below().output();
  const mutable_bytes room = wire.reserve(static_cast<std::uint32_t>(header_bytes(plain) + plain));
  if (room.empty()) {
    retry_later(now);
    return 0;
  }
  const mutable_bytes payload = room.subspan(header_bytes(plain), plain);
  output().read(position, payload);
  byte_view compressed;
  if (link_.compresses && plain >= compressed_bytes_min)
    compressed = stage_.deflater_->compress(payload);
  const std::size_t size = compressed.empty() ? plain : compressed.size();
  std::ranges::copy(compressed, room.data() + header_bytes(size));
  write_header(room.data(), opcode::binary, size, !compressed.empty());
  wire.commit(static_cast<std::uint32_t>(header_bytes(size) + size));
  stage_.counts_.frames_out.add();
  stage_.counts_.saved_bytes.add(plain - size);
  return plain;
}

bool connection::write_control(opcode code, const control_payload& payload) {
  std::array<std::uint8_t, 2 + control_payload::bytes_max> whole{};
  write_header(whole.data(), code, payload.size, false);
  std::ranges::copy(payload.bytes, whole.begin() + 2);
  return below().output().append_copy(byte_view(whole).first(2U + payload.size));
}

bool connection::write_owed_pong() {
  if (!owed_pong_) return false;
  if (below().output().begin_position() >= pongs_end_) waiting_pongs_ = 0;
  if (waiting_pongs_ >= waiting_pongs_max || !write_control(opcode::pong, *owed_pong_))
    return false;
  owed_pong_.reset();
  ++waiting_pongs_;
  pongs_end_ = below().output().end_position();
  return true;
}

void connection::on_progress(instant now) {
  if (is_open() && write_owed_pong()) below().flush(now);
  translating_filter::on_progress(now);
}

// Places for unfinished input.

void connection::settle_place(instant now) {
  if (!inflater_.has_begun() && request_.empty()) return leave_place();
  heard_at_ = now;
  if (!is_stranger() && has_room_in(stage_.clients_)) return take_place(stage_.clients_);
  if (!has_room_in(stage_.strangers_)) static_cast<connection&>(stage_.strangers_.oldest()).evict();
  take_place(stage_.strangers_);
}

bool connection::find_place(instant now) {
  if (has_room_in(stage_.clients_)) return true;
  auto& oldest = static_cast<connection&>(stage_.clients_.oldest());
  if (oldest.is_paused()) oldest.settle_place(now);  // the silence is ours
  if (now - oldest.heard_at_ < unfinished_silence_max) return false;
  oldest.evict();
  return true;
}

void connection::evict() {
  fail(stage_.counts_.evicted, close_status::try_again_later, "no memory for unfinished input");
}

// The end.

void connection::fail(counter& count, close_status status, std::string_view why) {
  count.add();
  stage_.refusals_.on_refused(
      remote(),
      std::string(is_upgraded_ ? "websocket error: " : "websocket handshake error: ").append(why));
  link_.status = status;
  link_.reason = why;
  stop_reading();
  end_input(stream::end_reason::peer_reset);
}

void connection::stop_reading() noexcept {
  expecting_ = expecting::nothing;
  disarm();
  std::string().swap(request_);
  inflater_.release();
  leave_place();
}

void connection::encode_end(instant) {
  if (!is_upgraded_) return;
  stop_reading();
  write_control(opcode::close, peer_status_ ? close_payload(*peer_status_, {})
                                            : close_payload(link_.status, link_.reason));
}

void connection::on_gone(stream::end_reason, instant) {
  if (expecting_ == expecting::request) stage_.counts_.probes.add();
  stop_reading();
  stage_.connections_.retire(*this);
}

}  // namespace wirebird::websocket
