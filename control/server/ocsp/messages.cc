#include "control/server/ocsp/messages.hh"

#include "dataplane/tls/crypto/certificates.hh"

#include <chrono>
#include <ctime>
#include <utility>

#include <openssl/err.h>
#include <openssl/ocsp.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <strings.h>

namespace wirebird::agent::ocsp {

namespace {

template <typename Object>
std::unique_ptr<Object, void (*)(Object*)> freed_by(void (*release)(Object*), Object* object) {
  return {object, release};
}

template <typename Object>
std::string encoded_by(int (*encode)(const Object*, unsigned char**), const Object* object) {
  unsigned char* bytes = nullptr;
  const int size = encode(object, &bytes);
  if (size <= 0) return "";
  std::string text(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  OPENSSL_free(bytes);
  return text;
}

std::optional<double> unix_time_of(const ASN1_TIME* time) {
  std::tm fields{};
  if (time == nullptr || ASN1_TIME_to_tm(time, &fields) != 1) return std::nullopt;
  return static_cast<double>(timegm(&fields));
}

bool has_signed(const X509* signer, const OCSP_BASICRESP* body) {
  return ASN1_item_verify(ASN1_ITEM_rptr(OCSP_RESPDATA), OCSP_resp_get0_tbs_sigalg(body),
                          OCSP_resp_get0_signature(body), OCSP_resp_get0_respdata(body),
                          X509_get0_pubkey(signer)) == 1;
}

/// RFC 6960 4.2.2.2.
bool is_delegate(X509* signer, const X509* issuer) {
  return (X509_get_extension_flags(signer) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(signer) & XKU_OCSP_SIGN) != 0 &&
         X509_cmp_current_time(X509_get0_notBefore(signer)) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(signer)) > 0 &&
         X509_verify(signer, X509_get0_pubkey(issuer)) == 1;
}

/// OCSP_basic_verify() would build the issuer's chain again, by other rules than the handshake.
bool is_authorised(const OCSP_BASICRESP* body, const X509* issuer) {
  const stack_st_X509* const enclosed = OCSP_resp_get0_certs(body);
  for (int i = 0; i < sk_X509_num(enclosed); ++i)
    if (X509* const one = sk_X509_value(enclosed, i);
        is_delegate(one, issuer) && has_signed(one, body))
      return true;
  return has_signed(issuer, body);
}

result<response> read_response(const question& asked, std::string_view der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  const auto whole = freed_by(OCSP_RESPONSE_free,
                              d2i_OCSP_RESPONSE(nullptr, &bytes, static_cast<long>(der.size())));
  if (!whole) return std::unexpected("the response is malformed");
  if (const int code = OCSP_response_status(whole.get()); code != OCSP_RESPONSE_STATUS_SUCCESSFUL)
    return std::unexpected(std::string("the responder says ") + OCSP_response_status_str(code));
  const auto body = freed_by(OCSP_BASICRESP_free, OCSP_response_get1_basic(whole.get()));
  if (!body) return std::unexpected("the response is malformed");
  if (!is_authorised(body.get(), asked.issuer.handle()))
    return std::unexpected("the response is signed neither by the issuer nor by its OCSP delegate");
  for (const EVP_MD* const digest : {EVP_sha1(), EVP_sha256()}) {
    const auto id = freed_by(
        OCSP_CERTID_free, OCSP_cert_to_id(digest, asked.subject.handle(), asked.issuer.handle()));
    int code = 0;
    ASN1_TIME* from = nullptr;
    ASN1_TIME* until = nullptr;
    if (!id ||
        OCSP_resp_find_status(body.get(), id.get(), &code, nullptr, nullptr, &from, &until) != 1)
      continue;
    if (!unix_time_of(from) || (until != nullptr && !unix_time_of(until)))
      return std::unexpected("the response has a malformed time");
    const status says = code == V_OCSP_CERTSTATUS_GOOD      ? status::good
                        : code == V_OCSP_CERTSTATUS_REVOKED ? status::revoked
                                                            : status::unknown;
    return response{std::string(der), says, unix_time_of(from).value_or(0), unix_time_of(until)};
  }
  return std::unexpected("the response is about another certificate");
}

}  // namespace

certificate::certificate(X509& shared) : handle_(tls::share(shared)) {}

std::string certificate::subject() const {
  return tls::describe(*handle_).subject;
}

std::string certificate::der() const {
  return encoded_by(i2d_X509, handle());
}

std::string certificate::fingerprint() const {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  X509_digest(handle(), EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

std::vector<std::string> certificate::responders() const {
  const auto all = freed_by(X509_email_free, X509_get1_ocsp(handle()));
  std::vector<std::string> urls;
  for (int i = 0; i < sk_OPENSSL_STRING_num(all.get()); ++i) {
    const char* const url = sk_OPENSSL_STRING_value(all.get(), i);
    if (strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0)
      urls.emplace_back(url);
  }
  return urls;
}

bool certificate::must_staple() const {
  constexpr long status_request = 5;
  const auto features = freed_by(
      TLS_FEATURE_free,
      static_cast<TLS_FEATURE*>(X509_get_ext_d2i(handle(), NID_tlsfeature, nullptr, nullptr)));
  for (int i = 0; i < sk_ASN1_INTEGER_num(features.get()); ++i)
    if (ASN1_INTEGER_get(sk_ASN1_INTEGER_value(features.get(), i)) == status_request) return true;
  return false;
}

std::string status_name(status of) {
  return of == status::good ? "good" : of == status::revoked ? "revoked" : "unknown";
}

double wall_seconds() noexcept {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

double response::seconds_left(duration lifetime) const noexcept {
  return next_update.value_or(this_update + std::chrono::duration<double>(lifetime).count()) -
         wall_seconds();
}

bool response::is_current(duration lifetime, duration clock_skew) const noexcept {
  const double skew = std::chrono::duration<double>(clock_skew).count();
  return seconds_left(lifetime) >= -skew && this_update <= wall_seconds() + skew;
}

std::string question::request() const {
  const auto ocsp_request = freed_by(OCSP_REQUEST_free, OCSP_REQUEST_new());
  OCSP_CERTID* const id = OCSP_cert_to_id(EVP_sha1(), subject.handle(), issuer.handle());
  if (ocsp_request && id != nullptr && OCSP_request_add0_id(ocsp_request.get(), id) != nullptr)
    return encoded_by(i2d_OCSP_REQUEST, ocsp_request.get());
  OCSP_CERTID_free(id);
  return "";
}

result<response> question::verify(std::string_view der) const {
  result<response> verified = read_response(*this, der);
  ERR_clear_error();
  return verified;
}

}  // namespace wirebird::agent::ocsp
