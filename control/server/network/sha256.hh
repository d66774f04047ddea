#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include <sodium/crypto_hash_sha256.h>

namespace wirebird::agent {

using sha256_digest = std::array<std::uint8_t, crypto_hash_sha256_BYTES>;

/// This uses libsodium, because the first call of OpenSSL loads its providers. That takes over
/// 2 MiB, which a server without TLS does not need.
[[nodiscard]] inline sha256_digest sha256(std::string_view text) noexcept {
  sha256_digest digest{};
  crypto_hash_sha256(digest.data(), reinterpret_cast<const unsigned char*>(text.data()),
                     text.size());
  return digest;
}

}  // namespace wirebird::agent
