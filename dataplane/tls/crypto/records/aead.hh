#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/tls/crypto/library.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace wirebird::tls {

/// An authenticated cipher (RFC 5116) with its key, for one direction. A record is begin(), its
/// bytes in any number of runs, then seal() or verify(). One thread at a time.
class aead {
 public:
  static constexpr std::size_t nonce_bytes = 12;
  static constexpr std::size_t tag_bytes = 16;
  using nonce = std::span<const std::uint8_t, nonce_bytes>;
  using tag = std::span<std::uint8_t, tag_bytes>;

  aead() = default;
  aead(const aead&) = delete;
  aead& operator=(const aead&) = delete;
  /// Wipes the key.
  virtual ~aead() = default;

  /// `header` is authenticated only.
  virtual void begin(nonce, byte_view header) noexcept = 0;
  /// `to` is `from.data()` or does not overlap it.
  virtual void transform(byte_view from, std::uint8_t* to) noexcept = 0;
  virtual void seal(tag) noexcept = 0;
  /// returns: whether the record is the peer's. If not, nothing of it may be used.
  [[nodiscard]] virtual bool verify(tag) noexcept = 0;

  // The same for a record in one run, which some ciphers do faster.
  /// Encrypts `text` in place.
  virtual void seal_whole(nonce once, byte_view header, mutable_bytes text, tag out) noexcept {
    begin(once, header);
    transform(text, text.data());
    seal(out);
  }
  /// `to` does not overlap `from`. returns: as verify().
  [[nodiscard]] virtual bool open_whole(nonce once, byte_view header, byte_view from,
                                        std::uint8_t* to, tag in) noexcept {
    begin(once, header);
    transform(from, to);
    return verify(in);
  }
};

/// Any cipher of TLS 1.3. returns: null without memory.
[[nodiscard]] std::unique_ptr<aead> openssl_aead(const evp_cipher_st&, byte_view key,
                                                 bool encrypts);
/// AES-128-GCM of Intel's IPsec Multi-Buffer library, which is faster.
/// returns: null if the build lacks the library, or the processor AES-NI.
[[nodiscard]] std::unique_ptr<aead> ipsec_mb_aead(byte_view key, bool encrypts);

}  // namespace wirebird::tls
