#pragma once

#include "dataplane/stream/tls_facts.hh"
#include "dataplane/tls/crypto/library.hh"

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::tls {

/// One of our certificates.
struct identity {
  owned<x509_st> certificate;
  owned<stack_st_X509> issuers;  ///< that are sent with it
  owned<evp_pkey_st> key;
};

/// Reads PEM text. returns: why it failed, in Go's words, or an empty text.
[[nodiscard]] std::string read_identity(std::string_view chain, std::string_view key,
                                        identity& into);
/// returns: the certificates in PEM text, maybe none.
[[nodiscard]] owned<stack_st_X509> read_certificates(std::string_view);

/// returns: another reference to the certificate.
[[nodiscard]] owned<x509_st> share(x509_st&) noexcept;

/// Whether an alternative name of the certificate is for this host name or address (RFC 9525).
[[nodiscard]] bool is_for_host(x509_st&, const std::string& host);
[[nodiscard]] stream::peer_certificate describe(const x509_st&);
/// `verified`: begins with `peer`; null in a resumed session, whose chain is then only `peer`.
[[nodiscard]] std::vector<std::string> chain_in_pem(const x509_st& peer,
                                                    const stack_st_X509* verified);

}  // namespace wirebird::tls
