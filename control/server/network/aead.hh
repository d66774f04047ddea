#pragma once

#include "dataplane/mqtt/mqtt.hh"

#include <optional>
#include <string>

#include <sodium/crypto_aead_xchacha20poly1305.h>

/// Authenticated encryption with libsodium's XChaCha20-Poly1305.
namespace wirebird::agent::aead {

inline constexpr std::size_t tag_bytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
static_assert(sizeof(mqtt::cipher_inputs::key) == crypto_aead_xchacha20poly1305_ietf_KEYBYTES);
static_assert(sizeof(mqtt::cipher_inputs::nonce) == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES);

/// returns: the ciphertext, followed by its tag.
[[nodiscard]] inline std::string encrypt(const mqtt::cipher_inputs& with, std::string_view text) {
  std::string sealed(text.size() + tag_bytes, '\0');
  crypto_aead_xchacha20poly1305_ietf_encrypt(
      reinterpret_cast<unsigned char*>(sealed.data()), nullptr,
      reinterpret_cast<const unsigned char*>(text.data()), text.size(),
      reinterpret_cast<const unsigned char*>(with.associated.data()), with.associated.size(),
      nullptr, with.nonce.data(), with.key.data());
  return sealed;
}

/// returns: nothing unless encrypt() has produced `sealed` from the same inputs.
[[nodiscard]] inline std::optional<std::string> decrypt(const mqtt::cipher_inputs& with,
                                                        std::string_view sealed) {
  if (sealed.size() < tag_bytes) return std::nullopt;
  std::string text(sealed.size() - tag_bytes, '\0');
  const int status = crypto_aead_xchacha20poly1305_ietf_decrypt(
      reinterpret_cast<unsigned char*>(text.data()), nullptr, nullptr,
      reinterpret_cast<const unsigned char*>(sealed.data()), sealed.size(),
      reinterpret_cast<const unsigned char*>(with.associated.data()), with.associated.size(),
      with.nonce.data(), with.key.data());
  if (status != 0) return std::nullopt;
  return text;
}

}  // namespace wirebird::agent::aead
