#include "dataplane/tls/crypto/records/aead.hh"

#include <array>
#include <new>

#include <intel-ipsec-mb.h>
#include <openssl/crypto.h>

namespace wirebird::tls {

namespace {

/// The library's functions for this processor, or null. Those of GCM keep no state in the manager,
/// so all threads share it.
const IMB_MGR* choose_functions() noexcept {
  IMB_MGR* const manager = alloc_mb_mgr(0);
  if (manager == nullptr) return nullptr;
  // The library asks the processor alone, but the kernel may have turned wide registers off.
  const auto has = [manager](std::uint64_t feature) { return (manager->features & feature) != 0; };
  const bool is_mistaken = (has(IMB_FEATURE_AVX) && !__builtin_cpu_supports("avx")) ||
                           (has(IMB_FEATURE_AVX512F) && !__builtin_cpu_supports("avx512f"));
  IMB_ARCH chosen = IMB_ARCH_NONE;
  if (!is_mistaken) init_mb_mgr_auto(manager, &chosen);
#if IMB_VERSION_NUM < IMB_VERSION(2, 0, 0)  // later versions lack that code
  // Zen 1 multiplies slowly, and runs the older code a tenth faster.
  if (chosen == IMB_ARCH_AVX2 && __builtin_cpu_is("znver1")) init_mb_mgr_avx(manager);
#endif
  if (chosen >= IMB_ARCH_SSE && imb_get_errno(manager) == 0) return manager;
  free_mb_mgr(manager);
  return nullptr;
}

class gcm_aead final : public aead {
 public:
  gcm_aead(const IMB_MGR& by, byte_view key, bool encrypts) noexcept
      : by_(by), update_(encrypts ? by.gcm128_enc_update : by.gcm128_dec_update) {
    void* at = key_memory_.data();
    std::size_t room = key_memory_.size();
    key_ = new (std::align(key_alignment, sizeof *key_, at, room)) gcm_key_data;
    by_.gcm128_pre(key.data(), key_);
  }
  ~gcm_aead() override {
    OPENSSL_cleanse(key_, sizeof *key_);
    OPENSSL_cleanse(&record_, sizeof record_);
  }

  void begin(nonce once, byte_view header) noexcept override {
    by_.gcm128_init(key_, &record_, once.data(), header.data(), header.size());
  }
  void transform(byte_view from, std::uint8_t* to) noexcept override {
    if (!from.empty()) update_(key_, &record_, to, from.data(), from.size());
  }
  void seal(tag out) noexcept override {
    by_.gcm128_enc_finalize(key_, &record_, out.data(), tag_bytes);
  }
  bool verify(tag in) noexcept override {
    std::array<std::uint8_t, tag_bytes> right{};
    by_.gcm128_dec_finalize(key_, &record_, right.data(), tag_bytes);
    return CRYPTO_memcmp(right.data(), in.data(), tag_bytes) == 0;
  }
  void seal_whole(nonce once, byte_view header, mutable_bytes text, tag out) noexcept override {
    by_.gcm128_enc(key_, &record_, text.data(), text.data(), text.size(), once.data(),
                   header.data(), header.size(), out.data(), tag_bytes);
  }
  bool open_whole(nonce once, byte_view header, byte_view from, std::uint8_t* to,
                  tag in) noexcept override {
    std::array<std::uint8_t, tag_bytes> right{};
    by_.gcm128_dec(key_, &record_, to, from.data(), from.size(), once.data(), header.data(),
                   header.size(), right.data(), tag_bytes);
    return CRYPTO_memcmp(right.data(), in.data(), tag_bytes) == 0;
  }

 private:
  static constexpr std::size_t key_alignment = 64;

  const IMB_MGR& by_;
  aes_gcm_enc_dec_update_t update_;
  gcm_key_data* key_;
  gcm_context_data record_{};
  /// Aligned by hand, because heap_bytes() does not count objects with an alignment.
  std::array<std::uint8_t, sizeof(gcm_key_data) + key_alignment> key_memory_;
};

}  // namespace

std::unique_ptr<aead> ipsec_mb_aead(byte_view key, bool encrypts) {
  static const IMB_MGR* const functions = choose_functions();
  if (functions == nullptr) return nullptr;
  return std::make_unique<gcm_aead>(*functions, key, encrypts);
}

}  // namespace wirebird::tls
