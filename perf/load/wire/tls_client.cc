#include "perf/load/wire/tls_client.hh"

#include "perf/load/quantity.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

namespace wirebird::load {

using tls::outcome;

bool tls_client::open() {
  while (send_records()) {
    if (state_ == outcome::done) {
      static_cast<void>(engine_.finish_handshake());
      decrypt_rest();
      return true;
    }
    errno = 0;
    if (state_ != outcome::needs_input || (std::exchange(has_sent_hello_, true) && fetch() <= 0))
      break;
    state_ = engine_.shake_hands(*shared_.terms, {&host_, 1}, *this);
  }
  if (state_ == outcome::failed)
    throw start_error("the TLS handshake has failed: " + engine_.take_error());
  if (errno != EAGAIN) on_open_timeout();
  return false;
}

void tls_client::on_open_timeout() {
  throw start_error("the TLS handshake has failed");
}

mutable_bytes tls_client::append(std::size_t count) {
  output_end_ += count;
  output_.resize(std::max(output_.size(), output_end_));
  return mutable_bytes(output_).first(output_end_).last(count);
}

bool tls_client::send_records() {
  while (output_sent_ < output_end_) {
    const byte_view rest = byte_view(output_).first(output_end_).subspan(output_sent_);
    const ssize_t sent = below_->write(as_text(rest));
    if (sent <= 0) return false;
    output_sent_ += static_cast<std::size_t>(sent);
  }
  output_sent_ = output_end_ = 0;
  return true;
}

ssize_t tls_client::write(std::string_view bytes) {
  constexpr std::size_t batch_bytes = 8 * tls::record_text_bytes_max;
  std::size_t taken = 0;
  while (send_records()) {
    taken += std::exchange(output_text_, 0);
    if (taken >= bytes.size()) return static_cast<ssize_t>(bytes.size());
    const std::string_view batch = bytes.substr(taken, batch_bytes);
    while (output_text_ < batch.size()) {
      const byte_view record = as_bytes(batch.substr(output_text_, tls::record_text_bytes_max));
      errno = EPROTO;
      if (!engine_.write(*this, {&record, 1})) return -1;
      output_text_ += record.size();
    }
  }
  return taken > 0 ? static_cast<ssize_t>(taken) : -1;
}

ssize_t tls_client::fetch() {
  const ssize_t count = below_->read(shared_.input);
  is_drained_ = std::cmp_less(count, shared_.input.size());
  if (count > 0)
    input_ = as_bytes(std::string_view(shared_.input.data(), static_cast<std::size_t>(count)));
  return count;
}

std::size_t tls_client::decrypt(std::span<char> into) {
  const instant now{std::chrono::nanoseconds(now_ns())};
  mutable_bytes room(reinterpret_cast<std::uint8_t*>(into.data()), into.size());
  while (!room.empty() && state_ == outcome::done) {
    const tls::engine::reading got = engine_.read(*this, room, now);
    state_ = got.ended;
    room = room.subspan(got.bytes);
  }
  return into.size() - room.size();
}

void tls_client::decrypt_rest() {
  std::array<char, tls::record_text_bytes_max> room;
  while (state_ == outcome::done) text_.append(room.data(), decrypt(room));
}

ssize_t tls_client::read(std::span<char> into) {
  is_drained_ = false;
  while (text_.empty()) {
    errno = EPROTO;
    if (state_ != outcome::needs_input) return state_ == outcome::closed ? 0 : -1;
    if (const ssize_t count = fetch(); count <= 0) return count;
    state_ = outcome::done;
    const std::size_t count = decrypt(into);
    decrypt_rest();
    if (count > 0) return static_cast<ssize_t>(count);
  }
  const std::size_t count = text_.copy(into.data(), into.size());
  text_.erase(0, count);
  return static_cast<ssize_t>(count);
}

}  // namespace wirebird::load
