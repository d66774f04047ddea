#include "perf/load/wire/tls_client.hh"

#include "perf/load/quantity.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

namespace wirebird::load {

using tls::outcome;

tls_client::tls_client(shared& with, int connection, const std::string& host)
    : shared_(with), connection_(connection) {
  do {
    state_ = engine_.shake_hands(shared_.terms, {&host, 1}, *this);
  } while (flush() && state_ == outcome::needs_input && fetch() > 0);
  if (state_ == outcome::failed)
    throw start_error("the TLS handshake has failed: " + engine_.take_error());
  if (state_ != outcome::done) throw start_error("the TLS handshake has failed");
  static_cast<void>(engine_.finish_handshake());
  decrypt_rest();
}

mutable_bytes tls_client::append(std::size_t count) {
  output_end_ += count;
  output_.resize(std::max(output_.size(), output_end_));
  return mutable_bytes(output_).first(output_end_).last(count);
}

bool tls_client::flush() {
  while (output_sent_ < output_end_) {
    const byte_view rest = byte_view(output_).first(output_end_).subspan(output_sent_);
    const ssize_t sent = shared_.below.send(connection_, as_text(rest));
    if (sent <= 0) return false;
    output_sent_ += static_cast<std::size_t>(sent);
  }
  output_sent_ = output_end_ = 0;
  return true;
}

ssize_t tls_client::send(std::string_view bytes) {
  constexpr std::size_t batch_bytes = 8 * tls::record_text_bytes_max;
  std::size_t taken = 0;
  while (flush()) {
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
  const ssize_t count = shared_.below.receive(connection_, shared_.input, false);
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

ssize_t tls_client::receive(std::span<char> into, bool looks) {
  is_drained_ = false;
  while (text_.empty()) {
    errno = EPROTO;
    if (state_ != outcome::needs_input) return state_ == outcome::closed ? 0 : -1;
    if (const ssize_t count = fetch(); count <= 0) return count;
    state_ = outcome::done;
    const std::size_t count = looks ? 0 : decrypt(into);
    decrypt_rest();
    if (count > 0) return static_cast<ssize_t>(count);
  }
  const std::size_t count = text_.copy(into.data(), into.size());
  if (!looks) text_.erase(0, count);
  return static_cast<ssize_t>(count);
}

}  // namespace wirebird::load
