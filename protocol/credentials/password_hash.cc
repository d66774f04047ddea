#include "protocol/credentials/password_hash.hh"

#include <array>
#include <cstring>
#include <memory>

#include <crypt.h>
#include <sodium.h>

namespace wirebird::protocol {

bool is_bcrypt_hash(std::string_view text) noexcept {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return text.size() >= 7 && text.starts_with("$2") &&
         std::string_view("abxy").find(text[2]) != std::string_view::npos && text[3] == '$' &&
         is_digit(text[4]) && is_digit(text[5]) && text[6] == '$';
}

bool matches_bcrypt(std::string_view hash, std::string_view password) {
  constexpr std::size_t hash_size = 60;
  if (hash.size() != hash_size) return false;
  // The revision letters name bugs of other programs. Go's bcrypt, which nats-server uses, computes
  // the same hash for all of them.
  const std::string setting = "$2b$" + std::string(hash.substr(4));
  std::string key(password);
  const auto work = std::make_unique<crypt_data>();
  const char* const made =
      crypt_rn(key.c_str(), setting.c_str(), work.get(), static_cast<int>(sizeof(crypt_data)));
  const bool is_equal = made != nullptr && std::strlen(made) == hash_size &&
                        sodium_memcmp(made, setting.data(), hash_size) == 0;
  sodium_memzero(work.get(), sizeof(crypt_data));
  sodium_memzero(key.data(), key.size());
  // crypt() ignores everything behind a NUL.
  return is_equal && password.find('\0') == std::string_view::npos;
}

std::string salted_digest(std::string_view salt, std::string_view secret) {
  crypto_hash_sha256_state state;
  crypto_hash_sha256_init(&state);
  for (const std::string_view part : {salt, secret})
    crypto_hash_sha256_update(&state, reinterpret_cast<const unsigned char*>(part.data()),
                              part.size());
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest{};
  crypto_hash_sha256_final(&state, digest.data());
  std::array<char, 2 * digest.size() + 1> text{};
  return sodium_bin2hex(text.data(), text.size(), digest.data(), digest.size());
}

}  // namespace wirebird::protocol
