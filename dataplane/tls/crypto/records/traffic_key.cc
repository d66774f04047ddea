#include "dataplane/tls/crypto/records/traffic_key.hh"

#include <cstring>
#include <utility>

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/kdf.h>
#include <openssl/ssl.h>

namespace wirebird::tls {

namespace {

OSSL_PARAM text_parameter(const char* name, const char* text) noexcept {
  return OSSL_PARAM_construct_octet_string(name, const_cast<char*>(text), std::strlen(text));
}

}  // namespace

traffic_key::~traffic_key() {
  OPENSSL_cleanse(secret_.data(), secret_.size());
  OPENSSL_cleanse(iv_.data(), iv_.size());
}

void traffic_key::set_secret(const char* hex) noexcept {
  number_ = 0;
  if (OPENSSL_hexstr2buf_ex(secret_.data(), secret_.size(), &secret_bytes_, hex, '\0') != 1)
    secret_bytes_ = 0;
}

bool traffic_key::start(const SSL_CIPHER& suite) {
  const EVP_MD* const digest = SSL_CIPHER_get_handshake_digest(&suite);
  kind_ = EVP_get_cipherbynid(SSL_CIPHER_get_cipher_nid(&suite));
  if (digest == nullptr || kind_ == nullptr ||
      std::cmp_not_equal(EVP_MD_get_size(digest), secret_bytes_))
    return false;
  digest_ = EVP_MD_get0_name(digest);
  return install();
}

bool traffic_key::update() {
  auto next = secret_;
  const bool is_derived = expand("traffic upd", mutable_bytes(next).first(secret_bytes_));
  secret_ = next;
  OPENSSL_cleanse(next.data(), next.size());
  if (!is_derived || !install()) {
    ERR_clear_error();
    return false;
  }
  number_ = 0;
  return true;
}

/// HKDF-Expand-Label (7.1) of the secret, without a context.
bool traffic_key::expand(const char* label, mutable_bytes out) {
  static EVP_KDF* const method = EVP_KDF_fetch(nullptr, OSSL_KDF_NAME_TLS1_3_KDF, nullptr);
  int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
  const std::array parameters{
      OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, const_cast<char*>(digest_), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret_.data(), secret_bytes_),
      text_parameter(OSSL_KDF_PARAM_PREFIX, "tls13 "),
      text_parameter(OSSL_KDF_PARAM_LABEL, label),
      OSSL_PARAM_construct_end()};
  EVP_KDF_CTX* const run = EVP_KDF_CTX_new(method);
  const bool is_done = EVP_KDF_derive(run, out.data(), out.size(), parameters.data()) == 1;
  EVP_KDF_CTX_free(run);
  return is_done;
}

bool traffic_key::install() {
  std::array<std::uint8_t, EVP_MAX_KEY_LENGTH> room;
  const mutable_bytes key(room.data(), static_cast<std::size_t>(EVP_CIPHER_get_key_length(kind_)));
  cipher_.reset();
  if (expand("key", key) && expand("iv", iv_)) {
    if (EVP_CIPHER_get_nid(kind_) == NID_aes_128_gcm) cipher_ = ipsec_mb_aead(key, encrypts_);
    if (!cipher_) cipher_ = openssl_aead(*kind_, key, encrypts_);
  }
  OPENSSL_cleanse(room.data(), room.size());
  return cipher_ != nullptr;
}

std::array<std::uint8_t, aead::nonce_bytes> traffic_key::next_nonce() noexcept {
  auto nonce = iv_;
  store_be32(&nonce[4], load_be32(&iv_[4]) ^ static_cast<std::uint32_t>(number_ >> 32U));
  store_be32(&nonce[8], load_be32(&iv_[8]) ^ static_cast<std::uint32_t>(number_));
  ++number_;
  return nonce;
}

aead& traffic_key::begin(byte_view header) noexcept {
  cipher_->begin(next_nonce(), header);
  return *cipher_;
}

}  // namespace wirebird::tls
