#include "protocol/credentials/key_pair.hh"

#include "protocol/credentials/token_fields.hh"

#include <sodium.h>

namespace wirebird::jwt {

namespace {

const unsigned char* unsigned_bytes(std::string_view text) noexcept {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string user_of(std::string_view token) {
  try {
    claims common;
    return signed_token(token, "user", common).top()["sub"].key(auth::key_role::user);
  } catch (const invalid_token& error) {
    throw invalid_token(std::string("the user token is not valid: ") + error.what());
  }
}

std::string to_base64url(const unsigned char* bytes, std::size_t size) {
  constexpr int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_encoded_len(size, variant), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes, size, variant);
  text.pop_back();  // the terminating zero
  return text;
}

}  // namespace

auth::key_seed random_seed() {
  if (sodium_init() < 0) throw std::runtime_error("libsodium cannot start");
  auth::key_seed seed{};
  randombytes_buf(seed.data(), seed.size());
  return seed;
}

key_pair::key_pair(auth::key_role role, const auth::key_seed& seed) {
  auth::public_key key{};
  crypto_sign_seed_keypair(key.data(), secret_.data(), seed.data());
  public_text_ = auth::nkey_text(role, key);
}

key_pair key_pair::generate(auth::key_role role) {
  return {role, random_seed()};
}

std::optional<key_pair> key_pair::from_seed(auth::key_role role, std::string_view text) {
  const auto seed = auth::read_seed(role, text);
  if (!seed) return std::nullopt;
  return key_pair(role, *seed);
}

std::string key_pair::sign(std::string_view text) const {
  std::array<unsigned char, crypto_sign_BYTES> signature{};
  crypto_sign_detached(signature.data(), nullptr, unsigned_bytes(text), text.size(),
                       secret_.data());
  return to_base64url(signature.data(), signature.size());
}

std::string key_pair::encode(std::string_view claims_json) const {
  constexpr std::string_view header = R"({"typ":"JWT","alg":"ed25519-nkey"})";
  const std::string text = to_base64url(unsigned_bytes(header), header.size()) + "." +
                           to_base64url(unsigned_bytes(claims_json), claims_json.size());
  return text + "." + sign(text);
}

credentials parse_credentials(std::string_view text) {
  const std::string_view token = token_in(text);
  require(!token.empty(), "the file is empty");
  const std::string user = user_of(token);
  const auto end = static_cast<std::size_t>(token.data() + token.size() - text.data());
  auto key = key_pair::from_seed(auth::key_role::user, token_in(text.substr(end)));
  if (!key) throw invalid_token("no valid user seed follows the token");
  require(key->public_text() == user, "the seed does not belong to the user of the token");
  return {std::string(token), std::move(*key)};
}

}  // namespace wirebird::jwt
