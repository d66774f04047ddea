#include "dataplane/tls/crypto/records/record_reader.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tls {

namespace {

/// The last encrypted byte, which is the type unless the record is padded, and the tag.
constexpr std::size_t trailer_bytes = 1 + aead::tag_bytes;
/// RFC 8446 5.2. Some clients pad a full record, which 5.4 forbids and OpenSSL lets pass.
constexpr std::size_t body_bytes_max = record_text_bytes_max + 256;

/// `type`: the decrypted byte behind `text`.
record_reader::record without_padding(mutable_bytes text, std::uint8_t type) noexcept {
  for (; type == 0 && !text.empty(); text = text.first(text.size() - 1)) type = text.back();
  if (text.size() > record_text_bytes_max) return {outcome::failed, alert::record_overflow};
  return {.ended = outcome::done, .type = content_type{type}, .content = text};
}

}  // namespace

record_reader::record record_reader::next(wire& from, traffic_key& key, mutable_bytes room) {
  header_bytes_ += from.take(mutable_bytes(header_).subspan(header_bytes_));
  if (header_bytes_ < header_.size()) return {outcome::needs_input};
  const std::size_t body_bytes = load_be16(&header_[3]);
  if (content_type{header_[0]} != content_type::data)
    return {outcome::failed, alert::unexpected_message};
  if (body_bytes < trailer_bytes) return {outcome::failed, alert::bad_record_mac};
  const std::size_t text_bytes = body_bytes - trailer_bytes;
  if (body_bytes > body_bytes_max) return {outcome::failed, alert::record_overflow};
  if (held_bytes_ + from.unread() < body_bytes) {
    if (from.unread() > 0) held_bytes_ += from.take(hold(body_bytes).subspan(held_bytes_));
    return {outcome::needs_input};
  }
  header_bytes_ = 0;
  if (held_bytes_ == 0 && text_bytes < room.size() && from.front().size() >= body_bytes)
    return decrypt_whole(from, key, room.first(text_bytes + 1));
  return decrypt(from, key,
                 (text_bytes <= room.size() ? room : hold(body_bytes)).first(text_bytes));
}

mutable_bytes record_reader::hold(std::size_t body_bytes) {
  if (!held_) held_ = std::make_unique_for_overwrite<std::uint8_t[]>(body_bytes);
  return {held_.get(), body_bytes};
}

/// The body lies in the first run of the wire. `inner`: room for the text and the byte behind it.
record_reader::record record_reader::decrypt_whole(wire& from, traffic_key& key,
                                                   mutable_bytes inner) {
  const byte_view body = from.front();
  std::array<std::uint8_t, aead::tag_bytes> tag;
  std::ranges::copy(body.subspan(inner.size(), tag.size()), tag.data());
  const bool is_authentic = key.open_whole(header_, body.first(inner.size()), inner.data(), tag);
  from.consume(inner.size() + tag.size());
  if (!is_authentic) return {outcome::failed, alert::bad_record_mac};
  return without_padding(inner.first(inner.size() - 1), inner.back());
}

/// The body begins in held_ and goes on in the wire.
record_reader::record record_reader::decrypt(wire& from, traffic_key& key, mutable_bytes text) {
  const byte_view held(held_.get(), std::exchange(held_bytes_, 0));
  const std::size_t held_text = std::min(held.size(), text.size());
  aead& cipher = key.begin(header_);
  cipher.transform(held.first(held_text), text.data());
  for (mutable_bytes rest = text.subspan(held_text); !rest.empty();) {
    const std::size_t count = std::min(rest.size(), from.front().size());
    cipher.transform(from.front().first(count), rest.data());
    from.consume(count);
    rest = rest.subspan(count);
  }
  std::array<std::uint8_t, trailer_bytes> trailer{};
  std::ranges::copy(held.subspan(held_text), trailer.data());
  from.take(mutable_bytes(trailer).subspan(held.size() - held_text));
  std::uint8_t type = 0;
  cipher.transform({trailer.data(), 1}, &type);
  if (!cipher.verify(std::span(trailer).last<aead::tag_bytes>()))
    return {outcome::failed, alert::bad_record_mac};
  return without_padding(text, type);
}

}  // namespace wirebird::tls
