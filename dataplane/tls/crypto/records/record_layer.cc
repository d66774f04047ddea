#include "dataplane/tls/crypto/records/record_layer.hh"

#include <algorithm>
#include <utility>

#include <openssl/ssl.h>

namespace wirebird::tls {

namespace {

// RFC 8446 4.
constexpr std::uint8_t new_session_ticket = 4;
constexpr std::uint8_t key_update = 24;

/// Up to this size, a copy of the text costs less than a call of the cipher for each part.
constexpr std::size_t joined_body_bytes_max = 1024;

}  // namespace

record_layer::reading record_layer::read(wire& over, mutable_bytes room) {
  if (state_ != outcome::done) return {state_};
  bool is_control = false;
  if (text_.empty()) {
    const record_reader::record next = reader_.next(over, incoming_, room);
    if (next.ended == outcome::needs_input) return {next.ended};
    state_ = next.ended == outcome::done ? on_record(over, next.type, next.content)
                                         : fail(over, next.fault);
    is_control = next.type != content_type::data;
  }
  const std::size_t count = std::min(text_.size(), room.size());
  if (text_.data() != room.data()) std::ranges::copy(text_.first(count), room.data());
  text_ = text_.subspan(count);
  if (text_.empty()) reader_.release();
  return {state_, count, is_control};
}

outcome record_layer::on_record(wire& over, content_type type, byte_view content) {
  // 5.1: no other record stands within a handshake message, and only data may be empty.
  if (type == content_type::handshake && !content.empty()) return on_handshake(over, content);
  if (message_bytes_ > 0) return fail(over, alert::unexpected_message);
  if (type == content_type::alert && !content.empty()) return on_alert(over, content);
  if (type != content_type::data) return fail(over, alert::unexpected_message);
  text_ = content;
  empty_records_ = content.empty() ? empty_records_ + 1 : 0;
  return empty_records_ > control_records_max ? outcome::flood : outcome::done;
}

// 6: the level does not count.
outcome record_layer::on_alert(wire& over, byte_view content) {
  if (content.size() != 2) return fail(over, alert::decode_error);
  fault_ = alert{content[1]};
  if (fault_ == alert::close_notify) return outcome::closed;
  if (fault_ == alert::user_canceled) return outcome::done;
  is_fault_remote_ = true;
  may_write_ = false;
  return outcome::failed;
}

// A route never resumes a session, so tickets are skipped.
outcome record_layer::on_handshake(wire& over, byte_view content) {
  constexpr std::uint32_t header_bytes = sizeof message_header_;
  while (!content.empty()) {
    if (message_bytes_ < header_bytes) {
      message_header_[message_bytes_++] = content.front();
      content = content.subspan(1);
    }
    const std::uint8_t type = message_header_[0];
    if (type != key_update && (type != new_session_ticket || is_server_))
      return fail(over, alert::unexpected_message);
    if (message_bytes_ < header_bytes) continue;
    const std::uint32_t length = load_be32(message_header_.data()) & 0xff'ffffU;
    if (type == key_update)
      return length == 1 ? on_key_update(over, content) : fail(over, alert::decode_error);
    const std::uint32_t missing = header_bytes + length - message_bytes_;
    const auto count = static_cast<std::uint32_t>(std::min<std::size_t>(missing, content.size()));
    content = content.subspan(count);
    message_bytes_ = count == missing ? 0 : message_bytes_ + count;
  }
  return outcome::done;
}

// 4.6.3. The message ends its record, because the key changes behind it.
outcome record_layer::on_key_update(wire& over, byte_view rest) {
  if (rest.empty()) return outcome::done;
  if (rest.size() > 1) return fail(over, alert::unexpected_message);
  if (rest.front() > 1) return fail(over, alert::illegal_parameter);
  message_bytes_ = 0;
  if (rest.front() == 1) owes_key_update_ = true;
  return incoming_.update() ? outcome::done : fail(over, alert::internal_error);
}

outcome record_layer::fail(wire& over, alert why) {
  fault_ = why;
  send_alert(over, why);
  return outcome::failed;
}

std::string record_layer::error() const {
  return (is_fault_remote_ ? "remote error: tls: " : "local error: tls: ") +
         std::string(SSL_alert_desc_string_long(static_cast<int>(fault_)));
}

void record_layer::send_alert(wire& to, alert which) {
  const std::uint8_t level = which == alert::close_notify ? SSL3_AL_WARNING : SSL3_AL_FATAL;
  const std::array message{level, static_cast<std::uint8_t>(which)};
  static_cast<void>(send(to, content_type::alert, std::array{byte_view(message)}));
  may_write_ = false;
}

// All requests for a key update share one answer, which waits for data (4.6.3). So a peer that does
// not read cannot fill our output with them.
bool record_layer::write(wire& to, std::span<const byte_view> text) {
  if (std::exchange(owes_key_update_, false) || outgoing_.is_worn()) {
    constexpr std::array<std::uint8_t, 5> answer{key_update, 0, 0, 1, 0};
    may_write_ =
        send(to, content_type::handshake, std::array{byte_view(answer)}) && outgoing_.update();
  }
  return send(to, content_type::data, text);
}

bool record_layer::send(wire& to, content_type type, std::span<const byte_view> content) {
  if (!may_write_) return false;
  std::size_t body_bytes = 1 + aead::tag_bytes;
  for (const byte_view run : content) body_bytes += run.size();
  const mutable_bytes record = to.append(record_header_bytes + body_bytes);
  if (record.empty()) return false;
  record[0] = static_cast<std::uint8_t>(content_type::data);
  store_be16(&record[1], TLS1_2_VERSION);
  store_be16(&record[3], static_cast<std::uint16_t>(body_bytes));
  std::uint8_t* end = &record[record_header_bytes];
  if (body_bytes <= joined_body_bytes_max) {
    for (const byte_view run : content) end = std::ranges::copy(run, end).out;
    *end = static_cast<std::uint8_t>(type);
    outgoing_.seal_whole(record.first(record_header_bytes),
                         record.subspan(record_header_bytes, body_bytes - aead::tag_bytes),
                         record.last<aead::tag_bytes>());
    return true;
  }
  aead& cipher = outgoing_.begin(record.first(record_header_bytes));
  for (const byte_view run : content) cipher.transform(run, std::exchange(end, end + run.size()));
  *end = static_cast<std::uint8_t>(type);
  cipher.transform({end, 1}, end);
  cipher.seal(record.last<aead::tag_bytes>());
  return true;
}

}  // namespace wirebird::tls
