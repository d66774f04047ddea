#include "dataplane/auth/signature.hh"

#include "protocol/base64.hh"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include <openssl/evp.h>

namespace wirebird::auth {

namespace {

constexpr std::size_t signature_bytes = 64;
constexpr std::size_t letters = 86;  // 64 bytes in six bits each, rounded up
constexpr std::size_t padded_letters = 88;

std::optional<std::string> decode(std::string_view text) {
  const bool padded = text.size() == padded_letters && text.ends_with("==");
  if (padded) text.remove_suffix(2);
  if (text.size() != letters) return std::nullopt;
  using protocol::base64_alphabet;
  std::string bytes = from_base64(text, padded ? base64_alphabet::standard : base64_alphabet::url);
  if (bytes.size() != signature_bytes) return std::nullopt;
  return bytes;
}

struct freed_by_openssl {
  void operator()(EVP_PKEY* key) const noexcept { EVP_PKEY_free(key); }
  void operator()(EVP_MD_CTX* work) const noexcept { EVP_MD_CTX_free(work); }
};

}  // namespace

bool is_signed(std::string_view text, std::string_view signature, const public_key& by) {
  const auto bytes = decode(signature);
  if (!bytes) return false;
  const std::unique_ptr<EVP_PKEY, freed_by_openssl> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, by.data(), by.size()));
  const std::unique_ptr<EVP_MD_CTX, freed_by_openssl> work(EVP_MD_CTX_new());
  if (key == nullptr || work == nullptr) return false;
  if (EVP_DigestVerifyInit(work.get(), nullptr, nullptr, nullptr, key.get()) != 1) return false;
  return EVP_DigestVerify(work.get(), reinterpret_cast<const unsigned char*>(bytes->data()),
                          bytes->size(), reinterpret_cast<const unsigned char*>(text.data()),
                          text.size()) == 1;
}

}  // namespace wirebird::auth
