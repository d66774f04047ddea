#include "dataplane/tls/crypto/ticket_keys.hh"

#include "dataplane/base/check.hh"

#include <algorithm>

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

namespace wirebird::tls {

ticket_keys::ticket_keys() : cipher_(EVP_CIPHER_fetch(nullptr, "AES-256-CBC", nullptr)) {}

ticket_keys::~ticket_keys() {
  OPENSSL_cleanse(&keys_, sizeof keys_);
}

void ticket_keys::rotate(instant now) {
  const std::lock_guard held(lock_);
  if (now < rotates_at_) return;
  const bool keeps_newer = now < rotates_at_ + period;
  keys_[1] = keys_[0];
  const auto bytes = static_cast<int>(keeps_newer ? sizeof(key) : sizeof keys_);
  check(RAND_priv_bytes(reinterpret_cast<unsigned char*>(&keys_), bytes) == 1,
        "no random bytes from OpenSSL");
  rotates_at_ = (keeps_newer ? rotates_at_ : now) + period;
}

int ticket_keys::prepare(unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher,
                         EVP_MAC_CTX* mac, bool seals) {
  constexpr int failed = -1, unknown = 0, good = 1, good_and_renew = 2;
  const std::lock_guard held(lock_);
  if (seals) {
    std::ranges::copy(keys_[0].name, name);
    if (RAND_bytes(iv, EVP_MAX_IV_LENGTH) != 1) return failed;
  }
  const auto used = std::ranges::find_if(
      keys_, [name](const key& one) { return std::equal(one.name.begin(), one.name.end(), name); });
  if (used == keys_.end()) return unknown;
  char digest[] = "SHA256";
  const OSSL_PARAM of_mac[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                               OSSL_PARAM_construct_octet_string(
                                   OSSL_MAC_PARAM_KEY, used->of_mac.data(), used->of_mac.size()),
                               OSSL_PARAM_construct_end()};
  if (EVP_MAC_CTX_set_params(mac, of_mac) != 1 ||
      EVP_CipherInit_ex2(cipher, cipher_.get(), used->of_cipher.data(), iv, seals, nullptr) != 1)
    return failed;
  return seals ? good : good_and_renew;  // clients use a ticket once (RFC 8446 C.4)
}

}  // namespace wirebird::tls
