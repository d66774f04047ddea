#include "dataplane/tls/crypto/context.hh"

#include "dataplane/tls/crypto/chain_rules.hh"
#include "dataplane/tls/crypto/engine.hh"
#include "dataplane/tls/limits.hh"
#include "dataplane/tls/names.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <string_view>

#include <openssl/ssl.h>

namespace wirebird::tls {

namespace {

void add_name(std::string& list, std::string_view name) {
  list.append(list.empty() ? "" : ":").append(name);
}

/// As in Go, the order of the configured list does not count.
std::string suites_of_1_2(const settings& rules) {
  std::string list;
  for (const suite& one : all_suites()) {
    if (one.kind == suite_kind::of_1_3 || one.kind == suite_kind::broken) continue;
    if (rules.suites.empty() ? one.kind == suite_kind::usual
                             : std::ranges::count(rules.suites, one.name) > 0)
      add_name(list, one.openssl_name);
  }
  return list;
}

std::string suites_of_1_3() {
  std::string list;
  for (const suite& one : all_suites())
    if (one.kind == suite_kind::of_1_3) add_name(list, one.openssl_name);
  return list;
}

std::string curves_of(const settings& rules) {
  std::string list;
  if (rules.curves.empty())
    for (const curve& one : all_curves()) add_name(list, one.openssl_name);
  for (const std::string& name : rules.curves) {
    const curve* const one = find_curve(name);
    if (one != nullptr && list.find(one->openssl_name) == std::string::npos)
      add_name(list, one->openssl_name);
  }
  return list;
}

int on_ticket(SSL* ssl, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher,
              EVP_MAC_CTX* mac, int seals) {
  auto* const keys = static_cast<ticket_keys*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  return keys->prepare(name, iv, cipher, mac, seals != 0);
}

/// Each resumption brings a new ticket, so without this a client would outlive its certificate.
SSL_TICKET_RETURN judge_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t,
                               SSL_TICKET_STATUS status, void*) {
  if (status != SSL_TICKET_SUCCESS_RENEW) return SSL_TICKET_RETURN_IGNORE_RENEW;
  const X509* const shown = SSL_SESSION_get0_peer(session);
  const bool is_valid = shown == nullptr || X509_cmp_current_time(X509_get0_notAfter(shown)) > 0;
  return is_valid ? SSL_TICKET_RETURN_USE_RENEW : SSL_TICKET_RETURN_IGNORE_RENEW;
}

/// A client of TLS 1.3 can use a ticket only if it names a mode for it (RFC 8446 4.2.9). OpenSSL
/// would issue one anyway, and parses the client's certificate a second time for that. In TLS 1.2,
/// it issues one only on request.
int omit_unusable_ticket(SSL* ssl, int*, void*) {
  const unsigned char* modes = nullptr;
  std::size_t size = 0;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_psk_kex_modes, &modes, &size) != 1)
    SSL_set_num_tickets(ssl, 0);
  return SSL_CLIENT_HELLO_SUCCESS;
}

/// Sessions live in tickets only: a cache would grow, and need a lock.
void use_tickets(SSL_CTX* handle, ticket_keys& keys) {
  constexpr unsigned char purpose[] = "wirebird";
  SSL_CTX_set_session_cache_mode(handle, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_id_context(handle, purpose, sizeof purpose);
  SSL_CTX_set_num_tickets(handle, 1);
  SSL_CTX_set_client_hello_cb(handle, omit_unusable_ticket, nullptr);
  SSL_CTX_set_timeout(handle, ticket_keys::period.count());
  SSL_CTX_set_app_data(handle, &keys);
  SSL_CTX_set_tlsext_ticket_key_evp_cb(handle, on_ticket);
  SSL_CTX_set_session_ticket_cb(handle, nullptr, judge_ticket, nullptr);
}

bool use_identity(SSL* ssl, const identity& one) {
  return SSL_use_cert_and_key(ssl, one.certificate.get(), one.key.get(), one.issuers.get(), 1) == 1;
}

/// A server's staple is checked after the handshake, so a client accepts any here.
int on_status_request(SSL* ssl, void* self) {
  if (SSL_is_server(ssl) != 1) return 1;
  const revocation_source& source = *static_cast<const context*>(self)->revocation();
  const X509* const own = SSL_get_certificate(ssl);
  const std::string staple = own == nullptr ? "" : source.staple_of(*own);
  void* const copy = staple.empty() ? nullptr : OPENSSL_memdup(staple.data(), staple.size());
  if (copy == nullptr) return SSL_TLSEXT_ERR_NOACK;
  SSL_set_tlsext_status_ocsp_resp(ssl, copy, static_cast<long>(staple.size()));
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

result<std::shared_ptr<const context>> context::make(settings rules, const credentials& files) {
  const std::shared_ptr<context> made(new context(std::move(rules)));
  std::string error = made->set_protocol();
  if (error.empty()) error = made->set_identities(files);
  if (error.empty()) error = made->set_authorities(files);
  if (!error.empty()) return std::unexpected(error);
  return made;
}

std::string context::set_protocol() {
  handle_.reset(SSL_CTX_new(TLS_method()));
  if (!handle_) return take_library_error();
  SSL_CTX_set_security_level(handle(), security_level);
  SSL_CTX_set_options(handle(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                    SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_mode(handle(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(handle(), handshake_bytes_max);
  engine::prepare(handle());
  use_tickets(handle(), tickets_);
  const std::string older = suites_of_1_2(rules_);
  const long lowest = rules_.needs_1_3 || older.empty() ? TLS1_3_VERSION : TLS1_2_VERSION;
  const bool is_set = SSL_CTX_set_min_proto_version(handle(), lowest) == 1 &&
                      (older.empty() || SSL_CTX_set_cipher_list(handle(), older.c_str()) == 1) &&
                      SSL_CTX_set_ciphersuites(handle(), suites_of_1_3().c_str()) == 1 &&
                      SSL_CTX_set1_groups_list(handle(), curves_of(rules_).data()) == 1;
  return is_set ? "" : take_library_error();
}

std::string context::set_identities(const credentials& files) {
  for (const credentials::pair& each : files.own) {
    identity& one = identities_.emplace_back();
    std::string error = read_identity(each.chain, each.key.reveal(), one);
    // This also refuses a key that is too weak.
    if (error.empty() && SSL_CTX_use_cert_and_key(handle(), one.certificate.get(), one.key.get(),
                                                  one.issuers.get(), 1) != 1)
      error = take_library_error();
    if (!error.empty()) return "error parsing X509 certificate/key pair: " + error;
  }
  const auto choose = [](SSL* ssl, void* self) -> int {
    return static_cast<const context*>(self)->on_certificate_needed(ssl);
  };
  SSL_CTX_set_cert_cb(handle(), choose, this);
  SSL_CTX_set_tlsext_status_arg(handle(), this);
  return "";
}

/// returns: 1 to go on, 0 to fail, and -1 to suspend the handshake.
int context::on_certificate_needed(SSL* ssl) const {
  if (revocation_ && SSL_is_server(ssl) == 1 &&
      SSL_get_tlsext_status_type(ssl) == TLSEXT_STATUSTYPE_ocsp && revocation_->awaits_staple())
    return -1;
  return identities_.size() <= 1 || choose_identities(ssl) ? 1 : 0;
}

/// Offers the certificates for the name that the client asks for (RFC 6066 3), or else the first.
/// OpenSSL keeps the last one of each type of key, and takes a type that the peer understands.
bool context::choose_identities(SSL* ssl) const {
  const char* const name =
      SSL_is_server(ssl) == 1 ? SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name) : nullptr;
  SSL_certs_clear(ssl);
  bool has_one = false;
  for (auto each = identities_.rbegin(); each != identities_.rend(); ++each)
    if (name != nullptr && is_for_host(*each->certificate, name))
      has_one = use_identity(ssl, *each) || has_one;
  return has_one || use_identity(ssl, identities_.front());
}

std::string context::set_authorities(const credentials& files) {
  use_chain_rules(handle());
  if (!files.authorities) {
    trusts_system_ = true;
    if (rules_.verifies_clients) complete_authorities();
    return "";
  }
  const owned<stack_st_X509> all = read_certificates(*files.authorities);
  if (sk_X509_num(all.get()) <= 0) return "failed to parse root ca certificate";
  X509_STORE* const store = SSL_CTX_get_cert_store(handle());
  for (int i = 0; i < sk_X509_num(all.get()); ++i) {
    X509* const one = sk_X509_value(all.get(), i);
    if (X509_STORE_add_cert(store, one) != 1 || SSL_CTX_add_client_CA(handle(), one) != 1)
      return take_library_error();
  }
  return "";
}

void context::complete_authorities() const {
  if (trusts_system_)
    std::call_once(authorities_once_, [this] { SSL_CTX_set_default_verify_paths(handle()); });
}

std::vector<std::int64_t> context::expiries() const {
  std::vector<std::int64_t> all;
  for (const identity& each : identities_)
    if (std::tm fields{}; ASN1_TIME_to_tm(X509_get0_notAfter(each.certificate.get()), &fields) == 1)
      all.push_back(timegm(&fields));
  return all;
}

owned<X509> context::issuer_of(const identity& own) const {
  if (owned<X509> found = find_issuer(*handle_, *own.certificate, own.issuers.get())) return found;
  const owned<SSL_CTX> of_system(SSL_CTX_new(TLS_method()));
  if (!of_system || SSL_CTX_set_default_verify_paths(of_system.get()) != 1) return nullptr;
  return find_issuer(*of_system, *own.certificate, nullptr);
}

void context::attach(std::unique_ptr<const revocation_source> source) const {
  revocation_ = std::move(source);
  SSL_CTX_set_tlsext_status_cb(handle(), on_status_request);
  if (!revocation_->checks_peers()) return;
  SSL_CTX_set_tlsext_status_type(handle(), TLSEXT_STATUSTYPE_ocsp);
  // A resumed session has no chain to check.
  SSL_CTX_set_options(handle(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(handle(), 0);
}

bool context::admits_handshake(instant now) const noexcept {
  if (rules_.rate_limit == 0) return true;
  const auto second = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::seconds(1));
  std::uint64_t seen = rate_.load(std::memory_order_relaxed);
  for (;;) {
    const std::uint64_t current = std::max(seen, second << 32U);
    if (static_cast<std::uint32_t>(current) >= rules_.rate_limit) return false;
    if (rate_.compare_exchange_weak(seen, current + 1, std::memory_order_relaxed)) return true;
  }
}

}  // namespace wirebird::tls
