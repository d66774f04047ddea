#include "dataplane/tls/crypto/library.hh"

#include "dataplane/tls/crypto/chain_rules.hh"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <new>

#include <malloc.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

namespace wirebird::tls {

namespace {

void* allocate(std::size_t size, const char*, int) {
  return ::operator new(size, std::nothrow);
}

void release(void* block, const char*, int) {
  ::operator delete(block);
}

void* reallocate(void* block, std::size_t size, const char* file, int line) {
  void* const moved = size == 0 ? nullptr : allocate(size, file, line);
  if (block == nullptr || (moved == nullptr && size != 0)) return moved;
  // base/heap.cc takes its blocks from malloc().
  if (moved != nullptr) std::memcpy(moved, block, std::min(size, malloc_usable_size(block)));
  release(block, file, line);
  return moved;
}

}  // namespace

void library_deleter::operator()(BIO* one) const noexcept {
  BIO_free(one);
}
void library_deleter::operator()(EVP_CIPHER_CTX* one) const noexcept {
  EVP_CIPHER_CTX_free(one);
}
void library_deleter::operator()(EVP_CIPHER* one) const noexcept {
  EVP_CIPHER_free(one);
}
void library_deleter::operator()(EVP_PKEY* one) const noexcept {
  EVP_PKEY_free(one);
}
void library_deleter::operator()(SSL_CTX* one) const noexcept {
  SSL_CTX_free(one);
}
void library_deleter::operator()(SSL* one) const noexcept {
  SSL_free(one);
}
void library_deleter::operator()(stack_st_X509* one) const noexcept {
  sk_X509_pop_free(one, X509_free);
}
void library_deleter::operator()(X509* one) const noexcept {
  X509_free(one);
}

void count_library_memory() noexcept {
  CRYPTO_set_mem_functions(allocate, reallocate, release);
}

std::string take_library_error() {
  const unsigned long error = ERR_peek_last_error();
  const char* const reason = ERR_reason_error_string(error);
  ERR_clear_error();
  if (reason == nullptr) return "unknown error";
  const bool is_weak_signature =
      ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) == SSL_R_CA_MD_TOO_WEAK;
  return std::string(reason) + (is_weak_signature ? weak_signature_hint : "");
}

}  // namespace wirebird::tls
