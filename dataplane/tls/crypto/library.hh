#pragma once

#include <memory>
#include <string>

// OpenSSL's types, without its headers.
struct bio_st;
struct evp_cipher_ctx_st;
struct evp_cipher_st;
struct evp_mac_ctx_st;
struct evp_pkey_st;
struct ssl_cipher_st;
struct ssl_ctx_st;
struct ssl_st;
struct stack_st_X509;
struct x509_st;

namespace wirebird::tls {

struct library_deleter {
  void operator()(bio_st*) const noexcept;
  void operator()(evp_cipher_ctx_st*) const noexcept;
  void operator()(evp_cipher_st*) const noexcept;
  void operator()(evp_pkey_st*) const noexcept;
  void operator()(ssl_ctx_st*) const noexcept;
  void operator()(ssl_st*) const noexcept;
  void operator()(stack_st_X509*) const noexcept;
  void operator()(x509_st*) const noexcept;
};
/// One reference to an object of OpenSSL.
template <typename T>
using owned = std::unique_ptr<T, library_deleter>;

/// Makes OpenSSL's memory part of heap_bytes(), and so of the server's budget. Call it before the
/// first use of OpenSSL; later it does nothing.
void count_library_memory() noexcept;

/// returns: the reason of this thread's last error in OpenSSL. Clears the errors.
[[nodiscard]] std::string take_library_error();

}  // namespace wirebird::tls
