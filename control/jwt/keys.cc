#include "control/jwt/keys.hh"

#include "dataplane/base/check.hh"

#include <sodium.h>

namespace wirebird::jwt {

namespace {

constexpr std::string_view box_version = "xkv1";
constexpr std::size_t box_start = box_version.size() + crypto_box_NONCEBYTES;

const unsigned char* octets_of(std::string_view text) noexcept {
  return reinterpret_cast<const unsigned char*>(text.data());
}

auth::key_seed random_seed() {
  check(sodium_init() >= 0, "libsodium cannot start");
  auth::key_seed seed{};
  randombytes_buf(seed.data(), seed.size());
  return seed;
}

std::string to_base64url(const unsigned char* bytes, std::size_t size) {
  constexpr int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_encoded_len(size, variant), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes, size, variant);
  text.pop_back();  // the terminating zero
  return text;
}

}  // namespace

key_pair::key_pair(auth::key_role role, const auth::key_seed& seed) {
  auth::public_key key{};
  check(crypto_sign_seed_keypair(key.data(), secret_.data(), seed.data()) == 0);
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
  check(crypto_sign_detached(signature.data(), nullptr, octets_of(text), text.size(),
                             secret_.data()) == 0);
  return to_base64url(signature.data(), signature.size());
}

std::string key_pair::encode(std::string_view claims_json) const {
  constexpr std::string_view header = R"({"typ":"JWT","alg":"ed25519-nkey"})";
  const std::string text = to_base64url(octets_of(header), header.size()) + "." +
                           to_base64url(octets_of(claims_json), claims_json.size());
  return text + "." + sign(text);
}

curve_pair::curve_pair(const auth::key_seed& secret) : secret_(secret) {
  auth::public_key key{};
  check(crypto_scalarmult_base(key.data(), secret_.data()) == 0);
  public_text_ = auth::nkey_text(auth::key_role::curve, key);
}

curve_pair curve_pair::generate() {
  return curve_pair(random_seed());
}

std::optional<std::string> curve_pair::seal(std::string_view text,
                                            const auth::public_key& recipient) const {
  std::string sealed(box_version);
  sealed.resize(box_start + crypto_box_MACBYTES + text.size());
  auto* const bytes = reinterpret_cast<unsigned char*>(sealed.data());
  unsigned char* const nonce = bytes + box_version.size();
  randombytes_buf(nonce, crypto_box_NONCEBYTES);
  if (crypto_box_easy(bytes + box_start, octets_of(text), text.size(), nonce, recipient.data(),
                      secret_.data()) != 0)
    return std::nullopt;
  return sealed;
}

std::optional<std::string> curve_pair::open(std::string_view sealed,
                                            const auth::public_key& sender) const {
  if (!sealed.starts_with(box_version) || sealed.size() < box_start + crypto_box_MACBYTES)
    return std::nullopt;
  std::string text(sealed.size() - box_start - crypto_box_MACBYTES, '\0');
  if (crypto_box_open_easy(reinterpret_cast<unsigned char*>(text.data()),
                           octets_of(sealed) + box_start, sealed.size() - box_start,
                           octets_of(sealed) + box_version.size(), sender.data(),
                           secret_.data()) != 0)
    return std::nullopt;
  return text;
}

std::string random_user_key() {
  return key_pair::generate(auth::key_role::user).public_text();
}

result<credentials> read_credentials(std::string_view text) {
  const std::string_view token = token_in(text);
  if (token.empty()) return {std::nullopt, "the file is empty"};
  const auto user = decode_user(token);
  if (!user) return {std::nullopt, "the user token is not valid: " + user.error};
  const auto end = static_cast<std::size_t>(token.data() + token.size() - text.data());
  auto key = key_pair::from_seed(auth::key_role::user, token_in(text.substr(end)));
  if (!key) return {std::nullopt, "no valid user seed follows the token"};
  if (key->public_text() != user->subject)
    return {std::nullopt, "the seed does not belong to the user of the token"};
  return {credentials{std::string(token), std::move(*key)}};
}

}  // namespace wirebird::jwt
