#pragma once

#include "dataplane/tls/crypto/library.hh"

#include <span>
#include <string>

struct x509_store_ctx_st;

/// Makes OpenSSL accept the certificate chains that Go's crypto/x509, and so nats-server, accepts.
/// OpenSSL stays stricter where Go is unsafe: it refuses RSA keys below 2048 bits, and applies an
/// authority's name constraints to the directory name and the e-mail address in a subject.
namespace wirebird::tls {

/// 112 bits: RSA from 2048 bits on, no signatures with SHA-1.
inline constexpr int security_level = 2;
/// Follows OpenSSL's words for a signature below that level, which do not name the algorithm.
inline constexpr const char* weak_signature_hint =
    ": a certificate is signed with SHA-1 or MD5; reissue it with SHA-256";

/// returns: the text for a result of SSL_get_verify_result().
[[nodiscard]] std::string verify_error_text(long verify_result);

/// Call it before the context is shared.
void use_chain_rules(ssl_ctx_st*);

/// The callback for SSL_set_verify(): withdraws the objections that Go does not have. Any thread.
/// returns: 1 if the verification goes on, else 0.
[[nodiscard]] int review_chain(int is_good, x509_store_ctx_st*);

/// The same for the chain of a server, which must also be certified for one of the names.
[[nodiscard]] int review_server_chain(int is_good, x509_store_ctx_st*,
                                      std::span<const std::string> names);

/// returns: the certificate among `sent` or the context's authorities that has signed `subject`;
/// null if there is none. `sent` may be null.
[[nodiscard]] owned<x509_st> find_issuer(const ssl_ctx_st&, x509_st& subject,
                                         const stack_st_X509* sent);

}  // namespace wirebird::tls
