#include "protocol/credentials/password_hash.hh"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

#include <crypt.h>
#include <sodium.h>

namespace wirebird::protocol {

namespace {

constexpr std::size_t bcrypt_hash_size = 60;

/// Whether the text has only ASCII letters, digits and these other characters.
bool consists_of(std::string_view text, std::string_view others) noexcept {
  return std::ranges::all_of(text, [others](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           others.find(c) != others.npos;
  });
}

bool is_valid_bcrypt_hash(std::string_view text) noexcept {
  const std::string_view cost = text.substr(4, 2);
  return text.size() == bcrypt_hash_size && cost >= "04" && cost <= "31" &&
         consists_of(text.substr(7), "./");
}

/// The form of crypt(5), LDAP and their imitators: `$SCHEME$...$DIGEST` or `{SCHEME}DIGEST`.
bool has_scheme_and_digest(std::string_view text) noexcept {
  constexpr std::size_t scheme_size_max = 20;
  constexpr std::size_t digest_size_min = 22;  // 128 bits in Base64
  if (!text.starts_with('$') && !text.starts_with('{')) return false;
  const std::size_t end = text.find_first_of(text.front() == '$' ? "$," : "}", 1);
  if (end < 2 || end > scheme_size_max || !consists_of(text.substr(1, end - 1), "-_."))
    return false;
  const std::string_view digest = text.substr(text.find_last_of("$},") + 1);
  return digest.size() >= digest_size_min && consists_of(digest, "./+=");
}

/// A hash of any scheme, whether or not it is whole.
bool has_form_of_hash(std::string_view text) noexcept {
  // These prefixes also identify a hash that was cut short, or that lacks the usual form.
  for (const std::string_view prefix : {"$apr1$", "$argon2", "{SHA}", "{SSHA}", "{CRYPT}",
                                        "{crypt}", "pbkdf2_sha", "pbkdf2:sha", "SCRAM-SHA-"})
    if (text.starts_with(prefix)) return true;
  return is_bcrypt_hash(text) || has_scheme_and_digest(text);
}

}  // namespace

bool is_unverifiable_hash(std::string_view text) noexcept {
  if (is_bcrypt_hash(text)) return !is_valid_bcrypt_hash(text);
  // htpasswd prints `NAME:HASH` and an empty line, all of which may have been pasted.
  constexpr std::string_view blanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  text = text.substr(0, text.find_last_not_of(blanks) + 1);
  const std::size_t colon = text.find(':');
  return has_form_of_hash(text) || (colon != text.npos && has_form_of_hash(text.substr(colon + 1)));
}

bool is_bcrypt_hash(std::string_view text) noexcept {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return text.size() >= 7 && text.starts_with("$2") &&
         std::string_view("abxy").find(text[2]) != std::string_view::npos && text[3] == '$' &&
         is_digit(text[4]) && is_digit(text[5]) && text[6] == '$';
}

bool matches_bcrypt(std::string_view hash, std::string_view password) {
  if (hash.size() != bcrypt_hash_size) return false;
  // The revision letters name bugs of other programs. Go's bcrypt, which nats-server uses, computes
  // the same hash for all of them.
  const std::string setting = "$2b$" + std::string(hash.substr(4));
  std::string key(password);
  const auto work = std::make_unique<crypt_data>();
  const char* const computed_hash =
      crypt_rn(key.c_str(), setting.c_str(), work.get(), static_cast<int>(sizeof(crypt_data)));
  const bool is_equal = computed_hash != nullptr &&
                        std::strlen(computed_hash) == bcrypt_hash_size &&
                        sodium_memcmp(computed_hash, setting.data(), bcrypt_hash_size) == 0;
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
