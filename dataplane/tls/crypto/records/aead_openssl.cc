#include "dataplane/base/check.hh"
#include "dataplane/tls/crypto/records/aead.hh"

#include <utility>

#include <openssl/err.h>
#include <openssl/evp.h>

namespace wirebird::tls {

namespace {

class evp_aead final : public aead {
 public:
  explicit evp_aead(owned<EVP_CIPHER_CTX> keyed) noexcept : cipher_(std::move(keyed)) {}

  void begin(nonce once, byte_view header) noexcept override {
    constexpr int same_direction = -1;
    expect(
        EVP_CipherInit_ex2(cipher_.get(), nullptr, nullptr, once.data(), same_direction, nullptr));
    transform(header, nullptr);
  }

  void transform(byte_view from, std::uint8_t* to) noexcept override {
    if (from.empty()) return;
    int written = 0;
    expect(
        EVP_CipherUpdate(cipher_.get(), to, &written, from.data(), static_cast<int>(from.size())));
  }

  void seal(tag out) noexcept override {
    int none = 0;
    expect(EVP_CipherFinal_ex(cipher_.get(), out.data(), &none));
    expect(EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes, out.data()));
  }

  bool verify(tag in) noexcept override {
    int none = 0;
    expect(EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes, in.data()));
    if (EVP_CipherFinal_ex(cipher_.get(), in.data(), &none) == 1) return true;
    ERR_clear_error();  // an error that stays with the thread would count for the next connection
    return false;
  }

 private:
  /// A cipher with a key takes no memory and no decision, so these calls cannot fail.
  static void expect(int result) noexcept {
    check(result == 1, "OpenSSL's cipher refuses a record");
  }

  owned<EVP_CIPHER_CTX> cipher_;
};

}  // namespace

std::unique_ptr<aead> openssl_aead(const EVP_CIPHER& kind, byte_view key, bool encrypts) {
  owned<EVP_CIPHER_CTX> made(EVP_CIPHER_CTX_new());
  if (!made || EVP_CipherInit_ex2(made.get(), &kind, key.data(), nullptr, encrypts, nullptr) != 1)
    return nullptr;
  return std::make_unique<evp_aead>(std::move(made));
}

}  // namespace wirebird::tls
