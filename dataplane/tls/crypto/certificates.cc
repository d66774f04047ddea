#include "dataplane/tls/crypto/certificates.hh"

#include "dataplane/tls/host_name.hh"
#include "protocol/credentials/pem.hh"

#include <algorithm>
#include <cstddef>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

namespace wirebird::tls {

namespace {

owned<BIO> reader_of(std::string_view text) {
  return owned<BIO>(
      BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

/// With its whole length: a name with a zero byte in it must not pass for its beginning.
std::string text_of(const ASN1_STRING* from) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(from)),
          static_cast<std::size_t>(ASN1_STRING_length(from))};
}

std::string subject_of(const X509& certificate) {
  constexpr unsigned long in_utf8 = XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB;
  const owned<BIO> out(BIO_new(BIO_s_mem()));
  if (!out || X509_NAME_print_ex(out.get(), X509_get_subject_name(&certificate), 0, in_utf8) <= 0)
    return "";
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

void add_alternative_names(const X509& certificate, stream::peer_certificate& into) {
  auto* const names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* const one = sk_GENERAL_NAME_value(names, i);
    if (one->type == GEN_EMAIL) into.emails.push_back(text_of(one->d.ia5));
    if (one->type == GEN_DNS) into.hosts.push_back(text_of(one->d.ia5));
    if (one->type == GEN_URI) into.uris.push_back(text_of(one->d.ia5));
  }
  GENERAL_NAMES_free(names);
}

}  // namespace

owned<stack_st_X509> read_certificates(std::string_view text) {
  owned<stack_st_X509> all(sk_X509_new_null());
  const std::string pem = strict_pem(text);
  for (const owned<BIO> in = reader_of(pem); in && BIO_eof(in.get()) == 0;) {
    X509* const next = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr);
    if (next != nullptr && sk_X509_push(all.get(), next) <= 0) X509_free(next);
  }
  ERR_clear_error();  // as in Go, damaged blocks and those of other types are passed over
  return all;
}

std::string read_identity(std::string_view chain, std::string_view key, identity& into) {
  into.issuers = read_certificates(chain);
  into.certificate.reset(sk_X509_shift(into.issuers.get()));
  if (!into.certificate && chain.find("-----BEGIN CERTIFICATE") != std::string_view::npos)
    return "tls: the certificate is damaged, cut short or indented";
  if (!into.certificate) return "tls: failed to find any PEM data in certificate input";
  if (!key.contains("-----BEGIN ")) return "tls: failed to find any PEM data in key input";
  if (has_only_encrypted_key(key))
    return "tls: failed to parse private key: it is protected by a passphrase; remove that with "
           "openssl pkey";
  const std::string pem = strict_pem(key);
  into.key.reset(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, nullptr, nullptr));
  const bool fits = into.key && X509_check_private_key(into.certificate.get(), into.key.get()) == 1;
  ERR_clear_error();
  if (!into.key) return "tls: failed to parse private key";
  return fits ? "" : "tls: private key does not match public key";
}

owned<X509> share(X509& certificate) noexcept {
  X509_up_ref(&certificate);
  return owned<X509>(&certificate);
}

bool is_for_host(X509& certificate, const std::string& host) {
  constexpr int no_address = -2;
  if (const int found = X509_check_ip_asc(&certificate, host.c_str(), 0); found != no_address)
    return found == 1;
  stream::peer_certificate names;
  add_alternative_names(certificate, names);
  return std::ranges::any_of(names.hosts,
                             [&host](const std::string& name) { return covers(name, host); });
}

stream::peer_certificate describe(const X509& certificate) {
  stream::peer_certificate made;
  made.subject = subject_of(certificate);
  add_alternative_names(certificate, made);
  X509_digest(&certificate, EVP_sha256(), made.digest.data(), nullptr);
  unsigned char* key = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(&certificate), &key);
  if (size > 0) SHA256(key, static_cast<std::size_t>(size), made.key_digest.data());
  OPENSSL_free(key);
  return made;
}

std::vector<std::string> chain_in_pem(const X509& peer, const stack_st_X509* verified) {
  std::vector<std::string> chain;
  const auto add = [&chain](const X509* one) {
    const owned<BIO> out(BIO_new(BIO_s_mem()));
    if (!out || PEM_write_bio_X509(out.get(), one) != 1) return;
    char* text = nullptr;
    const long size = BIO_get_mem_data(out.get(), &text);
    chain.emplace_back(text, static_cast<std::size_t>(size));
  };
  add(&peer);
  for (int i = 1; i < sk_X509_num(verified); ++i) add(sk_X509_value(verified, i));
  return chain;
}

}  // namespace wirebird::tls
