#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/tls/crypto/library.hh"
#include "dataplane/tls/crypto/records/aead.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace wirebird::tls {

/// Protects the records of one direction of a TLS 1.3 connection (RFC 8446 5.2, 5.3, 7.3). OpenSSL
/// derives the keys; this class counts the records. One thread at a time.
class traffic_key {
 public:
  explicit traffic_key(bool encrypts) noexcept : encrypts_(encrypts) {}
  ~traffic_key();

  /// The traffic secret, in hex. Its first record has the number 0.
  void set_secret(const char* hex) noexcept;
  /// OpenSSL has made a record with this secret.
  void count_record() noexcept { ++number_; }
  /// returns: false without a secret that fits the suite, or without memory.
  [[nodiscard]] bool start(const ssl_cipher_st& suite);
  /// Changes to the next secret (7.2). returns: false without memory; then the key is of no use.
  [[nodiscard]] bool update();

  /// Whether update() is due: AES-GCM keeps its safety margin for 2^24.5 full records (5.5).
  [[nodiscard]] bool is_worn() const noexcept { return number_ >= records_max; }
  static constexpr std::uint64_t records_max = std::uint64_t{1} << 24U;

  /// returns: the cipher, which has begun the next record.
  [[nodiscard]] aead& begin(byte_view header) noexcept;
  /// The next record at once; see aead.
  void seal_whole(byte_view header, mutable_bytes text, aead::tag out) noexcept {
    cipher_->seal_whole(next_nonce(), header, text, out);
  }
  [[nodiscard]] bool open_whole(byte_view header, byte_view from, std::uint8_t* to,
                                aead::tag in) noexcept {
    return cipher_->open_whole(next_nonce(), header, from, to, in);
  }
  /// For a prefetch. It changes with update().
  [[nodiscard]] const void* cipher_address() const noexcept { return cipher_.get(); }

 private:
  /// Counts a record.
  [[nodiscard]] std::array<std::uint8_t, aead::nonce_bytes> next_nonce() noexcept;
  [[nodiscard]] bool expand(const char* label, mutable_bytes out);
  [[nodiscard]] bool install();

  std::unique_ptr<aead> cipher_;
  const evp_cipher_st* kind_ = nullptr;
  const char* digest_ = nullptr;
  std::uint64_t number_ = 0;  ///< of the next record
  std::size_t secret_bytes_ = 0;
  std::array<std::uint8_t, 48> secret_{};
  std::array<std::uint8_t, aead::nonce_bytes> iv_{};
  bool encrypts_;
};

}  // namespace wirebird::tls
