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

}  // namespace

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
  try {
    credentials found = parse_credentials(text);
    if (const auto user = decode_user(found.token); !user)
      return std::unexpected("the user token is not valid: " + user.error());
    return found;
  } catch (const invalid_token& error) {
    return std::unexpected(error.what());
  }
}

}  // namespace wirebird::jwt
