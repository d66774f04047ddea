#include "dataplane/tls/crypto/chain_rules.hh"

#include "dataplane/tls/crypto/certificates.hh"

#include <cstdint>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace wirebird::tls {

namespace {

bool is_signed_by(X509* certificate, const X509* issuer) {
  ERR_set_mark();
  const bool fits = X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return fits;
}

bool is_from_peer(X509_STORE_CTX* chain, const X509* certificate) {
  const stack_st_X509* const sent = X509_STORE_CTX_get0_untrusted(chain);
  for (int i = 0; i < sk_X509_num(sent); ++i)
    if (sk_X509_value(sent, i) == certificate) return true;
  return false;
}

/// Chooses the next link of a chain; OpenSSL verifies its signature later. OpenSSL's own choice
/// rejects an authority that was renewed with another serial number, and takes the first of two
/// with the same name whatever their keys are. Only our own authorities cost a signature check
/// here, so a peer cannot ask for many.
int is_likely_issuer(X509_STORE_CTX* chain, X509* certificate, X509* issuer) {
  if (X509_NAME_cmp(X509_get_issuer_name(certificate), X509_get_subject_name(issuer)) != 0)
    return 0;
  const ASN1_OCTET_STRING* const wanted = X509_get0_authority_key_id(certificate);
  const ASN1_OCTET_STRING* const found = X509_get0_subject_key_id(issuer);
  const bool has_ids = wanted != nullptr && found != nullptr;
  if (has_ids && ASN1_OCTET_STRING_cmp(wanted, found) == 0) return 1;
  const bool fits = is_from_peer(chain, issuer) ? !has_ids : is_signed_by(certificate, issuer);
  return fits ? 1 : 0;
}

/// Only the extended key usage counts, and `anyExtendedKeyUsage` allows everything. Go ignores
/// the key usage of a leaf and the Netscape certificate type.
bool allows_peer_role(X509_STORE_CTX* chain, X509* certificate) {
  const auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const std::uint32_t role = SSL_is_server(ssl) == 1 ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  return (X509_get_extension_flags(certificate) & EXFLAG_INVALID) == 0 &&
         (X509_get_extended_key_usage(certificate) & (role | XKU_ANYEKU)) != 0;
}

/// OpenSSL takes a leaf with the subject of its authority and no key identifier for self-signed,
/// and leaves the authority out of the chain. This makes the checks that are then missing.
bool is_issued_by_namesake(X509_STORE_CTX* chain, X509* leaf) {
  constexpr int security_bits_min = 112;
  X509* found = nullptr;
  if (X509_STORE_CTX_get1_issuer(&found, chain, leaf) != 1) return false;
  const owned<X509> issuer(found);
  int signature_bits = 0;
  return is_signed_by(leaf, found) && X509_check_ca(found) != 0 &&
         (X509_get_extension_flags(found) & EXFLAG_CRITICAL) == 0 &&
         X509_get_ext_by_NID(found, NID_name_constraints, -1) < 0 &&
         allows_peer_role(chain, found) && X509_cmp_current_time(X509_get0_notBefore(found)) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(found)) > 0 &&
         EVP_PKEY_get_security_bits(X509_get0_pubkey(found)) >= security_bits_min &&
         X509_get_signature_info(leaf, nullptr, nullptr, &signature_bits, nullptr) == 1 &&
         signature_bits >= security_bits_min;
}

}  // namespace

std::string verify_error_text(long verify_result) {
  const std::string text = X509_verify_cert_error_string(verify_result);
  return text + (verify_result == X509_V_ERR_CA_MD_TOO_WEAK ? weak_signature_hint : "");
}

void use_chain_rules(SSL_CTX* shared) {
  X509_STORE* const store = SSL_CTX_get_cert_store(shared);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // each trusted certificate is an anchor
  X509_STORE_set_check_issued(store, is_likely_issuer);
  // A common name is never used as a host name, so constraints on host names do not apply to it.
  X509_VERIFY_PARAM_set_hostflags(SSL_CTX_get0_param(shared), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
}

int review_chain(int is_good, X509_STORE_CTX* chain) {
  if (is_good != 0) return 1;
  X509* const certificate = X509_STORE_CTX_get_current_cert(chain);
  const int error = X509_STORE_CTX_get_error(chain);
  const bool is_withdrawn =
      (error == X509_V_ERR_INVALID_PURPOSE && allows_peer_role(chain, certificate)) ||
      (error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT &&
       is_issued_by_namesake(chain, certificate));
  if (!is_withdrawn) return 0;
  X509_STORE_CTX_set_error(chain, X509_V_OK);
  return 1;
}

int review_server_chain(int is_good, X509_STORE_CTX* chain, std::span<const std::string> names) {
  if (review_chain(is_good, chain) == 0) return 0;
  if (X509_STORE_CTX_get_error_depth(chain) > 0) return 1;
  for (const std::string& name : names)
    if (is_for_host(*X509_STORE_CTX_get0_cert(chain), name)) return 1;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

owned<X509> find_issuer(const SSL_CTX& shared, X509& subject, const stack_st_X509* sent) {
  for (int i = 0; i < sk_X509_num(sent); ++i)
    if (X509* const one = sk_X509_value(sent, i); is_signed_by(&subject, one)) return share(*one);
  X509* found = nullptr;
  X509_STORE_CTX* const search = X509_STORE_CTX_new();
  if (search != nullptr &&
      X509_STORE_CTX_init(search, SSL_CTX_get_cert_store(&shared), &subject, nullptr) == 1)
    X509_STORE_CTX_get1_issuer(&found, search, &subject);
  X509_STORE_CTX_free(search);
  ERR_clear_error();
  owned<X509> issuer(found);
  if (issuer && !is_signed_by(&subject, found)) issuer.reset();
  return issuer;
}

}  // namespace wirebird::tls
