#include "dataplane/websocket/dial_stage.hh"

#include "dataplane/stream/http_head.hh"
#include "dataplane/stream/translating_filter.hh"
#include "dataplane/stream/websocket_link.hh"
#include "dataplane/websocket/frames.hh"
#include "dataplane/websocket/limits.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace wirebird::websocket {

/// One connection of a dial_stage: an HTTP request and its response, then frames.
class dialled_connection final : public stream::translating_filter,
                                 public stream::table_entry,
                                 private timer {
 public:
  dialled_connection(dial_stage& in, stream::connection& wire, std::uint64_t dial,
                     stream::dial_user& inside)
      : translating_filter(wire, in.memory_, in.timers_, in.tasks_),
        stage_(in),
        user_(&inside),
        dial_(dial) {
    frames_.allow_unmasked();
  }

  void ask(upgrade::request_terms, instant now);
  /// Ends the connection unless it is upgraded.
  void give_up(std::string_view why, instant now);
  [[nodiscard]] stream::websocket_link* websocket() noexcept override { return &link_; }
  void on_progress(instant now) override;

 private:
  [[nodiscard]] std::size_t decode(slice_queue& wire, mutable_bytes room, instant now) override;
  [[nodiscard]] std::size_t encode(std::uint64_t position, std::size_t count, instant now) override;
  void encode_end(instant now) override;
  void on_gone(stream::end_reason, instant now) override;
  void on_timer(instant now) override {
    if (is_upgraded_) return wake();
    give_up("no response in time", now);
  }

  void read_response(slice_queue& wire, instant now);
  // These three advance `room` behind what they write. returns: whether to continue.
  [[nodiscard]] bool read_frame(slice_queue& wire, mutable_bytes& room, instant now);
  [[nodiscard]] bool read_compressed(slice_queue& wire, mutable_bytes& room, instant now);
  [[nodiscard]] bool take_inflated(const inflater::step&, mutable_bytes& room);
  /// Ends the connection for a fault of the peer. returns: false.
  bool fail(stream::close_status, std::string_view reason);
  void write_owed_pong(instant now);
  /// Appends a frame, whose payload `fill(room)` writes. returns: false without memory.
  template <typename Fill>
  bool write_frame(opcode, std::size_t size, const Fill& fill);

  dial_stage& stage_;
  stream::dial_user* user_;  ///< until it has heard of dial_
  std::uint64_t dial_;
  upgrade::request_terms parameters_;
  std::string response_;  ///< as far as it has arrived
  stream::websocket_link link_;
  frame_reader frames_;
  inflater inflater_;
  std::size_t turn_bytes_ = 0;  ///< compressed input since it last waited
  std::optional<control_payload> owed_pong_;
  std::uint64_t pong_end_ = 0;  ///< position in below().output()
  bool is_upgraded_ = false;
  bool masks_ = true;
};

void dialled_connection::ask(upgrade::request_terms parameters, instant now) {
  parameters_ = std::move(parameters);
  parameters_.key =
      std::bit_cast<decltype(parameters_.key)>(std::array{stage_.draw(), stage_.draw()});
  stage_.timers_.arm(*this, now + usual_handshake_timeout);
  if (!below().output().append_copy(as_bytes(upgrade::request_for(parameters_))))
    return give_up("no memory", now);
  below().flush(now);
}

void dialled_connection::give_up(std::string_view why, instant now) {
  if (user_ == nullptr) return;
  disarm();
  std::exchange(user_, nullptr)
      ->on_dial_failed(dial_, "websocket handshake error: " + std::string(why), now);
  abort(now);
}

void dialled_connection::read_response(slice_queue& wire, instant now) {
  const auto state = stream::gather_http_head(wire, response_, upgrade::head_bytes_max);
  if (state == stream::head_state::incomplete) return;
  if (state == stream::head_state::too_long) return give_up("response too long", now);
  const upgrade::response_outcome outcome =
      upgrade::read_response(std::exchange(response_, {}), parameters_);
  if (!outcome.fault.empty()) return give_up(outcome.fault, now);
  disarm();
  masks_ = !outcome.has_no_masking;
  link_.compresses = outcome.compresses;
  if (link_.compresses) frames_.allow_compression();
  if (link_.compresses && !stage_.deflater_) stage_.deflater_.emplace();
  is_upgraded_ = true;
  stream::handler* const session = std::exchange(user_, nullptr)->on_dialled(dial_, *this, now);
  if (session == nullptr) return abort(now);
  attach(*session);
}

std::size_t dialled_connection::decode(slice_queue& wire, mutable_bytes room, instant now) {
  if (user_ != nullptr) read_response(wire, now);
  mutable_bytes left = room;
  while (is_upgraded_ && is_open() && !left.empty())
    if (!read_frame(wire, left, now)) break;
  return room.size() - left.size();
}

bool dialled_connection::read_frame(slice_queue& wire, mutable_bytes& room, instant now) {
  if (inflater_.may_have_more()) return take_inflated(inflater_.run({}, room), room);
  switch (frames_.next(wire)) {
    case frame_reader::event::need_more: turn_bytes_ = 0; return false;
    case frame_reader::event::data: {
      if (frames_.is_compressed()) return read_compressed(wire, room, now);
      const std::size_t count = frames_.peek(wire, room);
      frames_.skip(wire, count);
      room = room.subspan(count);
      break;
    }
    case frame_reader::event::message_end: {
      const bool is_complete = !inflater_.has_begun() || inflater_.finish();
      inflater_.release();
      return take_inflated({.is_valid = is_complete}, room);
    }
    case frame_reader::event::ping:
      owed_pong_ = frames_.control();
      write_owed_pong(now);
      break;
    case frame_reader::event::close: end_input(stream::end_reason::peer_closed); return false;
    case frame_reader::event::error:
      return fail(stream::close_status::protocol_error, frames_.fault());
  }
  return true;
}

bool dialled_connection::read_compressed(slice_queue& wire, mutable_bytes& room, instant now) {
  const bool has_inflater = inflater_.has_begun() || inflater_.begin(stage_.memory_);
  if (!has_inflater || turn_bytes_ >= compressed_per_turn_max) {
    turn_bytes_ = 0;
    hold_input();
    stage_.timers_.arm(*this, has_inflater ? instant{} : now + retry_time);
    return false;
  }
  std::array<std::uint8_t, 2048> payload;
  const inflater::step done = inflater_.run({payload.data(), frames_.peek(wire, payload)}, room);
  frames_.skip(wire, done.taken);
  return take_inflated(done, room);
}

bool dialled_connection::take_inflated(const inflater::step& done, mutable_bytes& room) {
  room = room.subspan(done.written);
  turn_bytes_ += done.taken;
  return done.is_valid || fail(stream::close_status::invalid_payload, "invalid compressed data");
}

bool dialled_connection::fail(stream::close_status status, std::string_view reason) {
  link_.status = status;
  link_.reason = reason;
  end_input(stream::end_reason::peer_reset);
  return false;
}

template <typename Fill>
bool dialled_connection::write_frame(opcode code, std::size_t size, const Fill& fill) {
  const auto mask = std::bit_cast<std::array<std::uint8_t, 4>>(
      masks_ ? static_cast<std::uint32_t>(stage_.draw()) : 0U);
  const std::size_t mask_bytes = masks_ ? mask.size() : 0;
  std::size_t front = header_bytes(size) + mask_bytes;
  const mutable_bytes room = below().output().reserve(static_cast<std::uint32_t>(front + size));
  if (room.empty()) return false;
  fill(room.subspan(front, size));
  byte_view compressed;
  if (link_.compresses && code == opcode::binary && size >= compressed_bytes_min)
    compressed = stage_.deflater_->compress(room.subspan(front, size));
  if (!compressed.empty()) {
    size = compressed.size();
    front = header_bytes(size) + mask_bytes;
    std::ranges::copy(compressed, room.data() + front);
  }
  write_header(room.data(), code, size, !compressed.empty());
  const mutable_bytes payload = room.subspan(front, size);
  if (masks_) {
    constexpr std::uint8_t is_masked = 0x80;
    room[1] |= is_masked;
    std::ranges::copy(mask, room.data() + header_bytes(size));
    for (std::size_t i = 0; i < size; ++i) payload[i] ^= mask[i % mask.size()];
  }
  below().output().commit(static_cast<std::uint32_t>(front + size));
  return true;
}

/// One pong waits for the peer at most; of the pings meanwhile, the latest counts (RFC 6455 5.5.3).
void dialled_connection::write_owed_pong(instant now) {
  if (!owed_pong_ || below().output().begin_position() < pong_end_) return;
  const byte_view payload = owed_pong_->view();
  if (!write_frame(opcode::pong, payload.size(),
                   [&](mutable_bytes room) { std::ranges::copy(payload, room.begin()); }))
    return;
  owed_pong_.reset();
  pong_end_ = below().output().end_position();
  below().flush(now);
}

void dialled_connection::on_progress(instant now) {
  if (is_open()) write_owed_pong(now);
  translating_filter::on_progress(now);
}

std::size_t dialled_connection::encode(std::uint64_t position, std::size_t count, instant now) {
  const std::size_t size = std::min(count, sent_payload_max - sizeof(std::uint32_t));
  if (write_frame(opcode::binary, size, [&](mutable_bytes room) { output().read(position, room); }))
    return size;
  retry_later(now);
  return 0;
}

void dialled_connection::encode_end(instant) {
  if (!is_upgraded_) return;
  const control_payload payload = close_payload(link_.status, link_.reason);
  write_frame(opcode::close, payload.size,
              [&](mutable_bytes room) { std::ranges::copy(payload.view(), room.begin()); });
}

void dialled_connection::on_gone(stream::end_reason reason, instant now) {
  give_up(to_string(reason), now);
  disarm();
  inflater_.release();
  stage_.connections_.retire(*this);
}

dial_stage::dial_stage(timer_wheel& timers, stream::scheduler& tasks, arena& memory,
                       const siphash_key& secret)
    : timers_(timers), tasks_(tasks), memory_(memory), secret_(secret) {}

dial_stage::~dial_stage() = default;

std::uint64_t dial_stage::draw() noexcept {
  constexpr std::uint64_t context = 0x6b73616d;  // "mask": apart from other hashes with this key
  const auto bytes = std::bit_cast<std::array<std::uint8_t, 16>>(std::array{context, ++draws_});
  return siphash(secret_, bytes);
}

stream::dial_user& dial_stage::wrap(std::uint64_t dial, upgrade::request_terms parameters,
                                    stream::dial_user& inside) {
  dials_.insert_or_assign(dial, expected_dial{std::move(parameters), &inside});
  return *this;
}

stream::handler* dial_stage::on_dialled(std::uint64_t dial, stream::connection& below,
                                        instant now) {
  auto found = dials_.extract(dial);
  if (!found) return nullptr;
  dialled_connection& dialled = connections_.add(
      std::make_unique<dialled_connection>(*this, below, dial, *found.mapped().user));
  dialled.ask(std::move(found.mapped().parameters), now);
  return &dialled;
}

void dial_stage::on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) {
  if (const auto found = dials_.extract(dial))
    found.mapped().user->on_dial_failed(dial, reason, now);
}

void dial_stage::flush() {
  connections_.sweep();
}

void dial_stage::shutdown(instant now) {
  for (const auto& each : connections_) each->give_up("the server ends", now);
}

}  // namespace wirebird::websocket
