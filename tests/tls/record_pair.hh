#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/tls/crypto/records/record_layer.hh"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/ssl.h>

namespace wirebird::tls::lab {

/// A record_layer, and a peer that has its keys and follows no rule.
class record_pair final : public wire {
 public:
  /// `suite`: 1 to 3, as in its number (RFC 8446 B.4).
  explicit record_pair(bool is_server = true, std::uint8_t suite = 1) : layer(is_server) {
    static SSL* const any = SSL_new(SSL_CTX_new(TLS_method()));
    const SSL_CIPHER* const cipher =
        SSL_CIPHER_find(any, std::array{std::uint8_t{0x13}, suite}.data());
    for (traffic_key* const each : {&peers_key, &layer.incoming(), &layer.outgoing()}) {
      each->set_secret(std::string(suite == 2 ? 96 : 64, 'a').c_str());
      check(each->start(*cipher));
    }
  }

  /// `inner`: content, type and padding. returns: the peer's next record.
  std::string seal(std::string_view inner) {
    std::vector<std::uint8_t> record{23, 3, 3, 0, 0};
    store_be16(&record[3], static_cast<std::uint16_t>(inner.size() + aead::tag_bytes));
    aead& cipher = peers_key.begin(record);
    record.resize(record.size() + inner.size() + aead::tag_bytes);
    cipher.transform(as_bytes(inner), &record[record_header_bytes]);
    cipher.seal(mutable_bytes(record).last<aead::tag_bytes>());
    return std::string(as_text(record));
  }

  /// Lets the layer read all of `bytes`, with so much room for each call.
  outcome receive(std::string_view bytes, std::size_t room_bytes = record_text_bytes_max) {
    input_ = as_bytes(bytes);
    std::vector<std::uint8_t> room(room_bytes);
    for (;;) {
      const record_layer::reading got = layer.read(*this, room);
      text += as_text(byte_view(room).first(got.bytes));
      if (got.ended != outcome::done) return got.ended;
    }
  }

  std::size_t unread() const noexcept override { return input_.size(); }
  byte_view front() const noexcept override { return input_.first(std::min(unread(), run_bytes)); }
  void consume(std::size_t count) noexcept override { input_ = input_.subspan(count); }
  mutable_bytes append(std::size_t count) override { return sent.emplace_back(count); }

  record_layer layer;
  traffic_key peers_key{true};
  std::size_t run_bytes = 1448;  ///< of the input
  std::string text;              ///< that the layer has read
  std::vector<std::vector<std::uint8_t>> sent;

 private:
  byte_view input_;
};

}  // namespace wirebird::tls::lab
