#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tls/crypto/library.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <mutex>

namespace wirebird::tls {

/// The keys that seal session tickets (RFC 5077 4). A key seals for one `period` and opens for
/// another. So memory that is stolen from a server in use opens no older sessions. Any helper.
class ticket_keys {
 public:
  static constexpr std::chrono::seconds period = std::chrono::hours(12);

  ticket_keys();
  ~ticket_keys();

  /// Replaces keys that are too old. Call it before each step of a handshake.
  void rotate(instant now);
  /// Arguments and result: see SSL_CTX_set_tlsext_ticket_key_evp_cb(3).
  [[nodiscard]] int prepare(unsigned char* name, unsigned char* iv, evp_cipher_ctx_st*,
                            evp_mac_ctx_st*, bool seals);

 private:
  struct key {
    std::array<std::uint8_t, 16> name;
    std::array<std::uint8_t, 32> of_cipher;
    std::array<std::uint8_t, 32> of_mac;
  };

  owned<evp_cipher_st> cipher_;
  std::mutex lock_;            ///< guards the members below
  std::array<key, 2> keys_{};  ///< the newer one first
  instant rotates_at_ = instant::min();
};

}  // namespace wirebird::tls
