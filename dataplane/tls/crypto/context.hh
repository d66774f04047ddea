#pragma once

#include "dataplane/auth/secret.hh"
#include "dataplane/base/result.hh"
#include "dataplane/base/time.hh"
#include "dataplane/tls/crypto/certificates.hh"
#include "dataplane/tls/crypto/library.hh"
#include "dataplane/tls/crypto/revocation.hh"
#include "dataplane/tls/crypto/ticket_keys.hh"
#include "dataplane/tls/settings.hh"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::tls {

/// The PEM text of the files that a configuration names.
struct credentials {
  struct pair {
    std::string chain;  ///< our certificate, then its issuers
    auth::secret key;
  };
  std::vector<pair> own;                   ///< the first is the usual one; a listener needs it
  std::optional<std::string> authorities;  ///< of peers; nothing: those of the system
};

/// Settings, certificates and ticket keys of one listener, shared by all workers and helpers. A
/// reload makes another one, so tickets that were issued under older rules open nothing. Any
/// thread.
class context {
 public:
  [[nodiscard]] static result<std::shared_ptr<const context>> make(settings, const credentials&);

  [[nodiscard]] const settings& rules() const noexcept { return rules_; }
  /// Counts a handshake against `rate_limit`. returns: whether it may take place. Never waits.
  [[nodiscard]] bool admits_handshake(instant now) const noexcept;
  /// When each of our certificates expires, in seconds since 1970.
  [[nodiscard]] std::vector<std::int64_t> expiries() const;

  // For OCSP.
  [[nodiscard]] const std::vector<identity>& identities() const noexcept { return identities_; }
  /// Looks in the identity's chain, then among our authorities and those of the system.
  [[nodiscard]] owned<x509_st> issuer_of(const identity&) const;
  /// At most once, before another thread gets this context.
  void attach(std::unique_ptr<const revocation_source>) const;
  /// Null without OCSP.
  [[nodiscard]] const revocation_source* revocation() const noexcept { return revocation_.get(); }

  // For engine.
  /// Loads the authorities of the system, once, unless the context has its own. That takes about
  /// 50 ms, and the context of a leaf remote may never be used.
  void complete_authorities() const;
  [[nodiscard]] ssl_ctx_st* handle() const noexcept { return handle_.get(); }
  [[nodiscard]] ticket_keys& tickets() const noexcept { return tickets_; }

 private:
  explicit context(settings rules) : rules_(std::move(rules)) {}
  // Each returns why it failed, or an empty text.
  [[nodiscard]] std::string set_protocol();
  [[nodiscard]] std::string set_identities(const credentials&);
  [[nodiscard]] std::string set_authorities(const credentials&);
  [[nodiscard]] int on_certificate_needed(ssl_st*) const;
  [[nodiscard]] bool choose_identities(ssl_st*) const;

  settings rules_;
  owned<ssl_ctx_st> handle_;
  std::vector<identity> identities_;
  bool trusts_system_ = false;
  mutable std::once_flag authorities_once_;
  mutable ticket_keys tickets_;
  mutable std::unique_ptr<const revocation_source> revocation_;
  /// The second of the clock in the upper half, its handshakes in the lower one.
  mutable std::atomic<std::uint64_t> rate_{0};
};

}  // namespace wirebird::tls
