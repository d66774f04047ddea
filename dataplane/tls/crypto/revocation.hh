#pragma once

#include "dataplane/tls/crypto/library.hh"

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::tls {

/// What a peer has presented in its handshake.
struct peer_evidence {
  std::vector<owned<x509_st>> chain;  ///< from the peer to the authority; empty if not verified
  std::string staple;                 ///< an OCSP response, not verified; may be empty
  bool is_server = false;
};

/// The result of a revocation check. Another thread writes it once.
struct revocation_verdict {
  std::atomic<bool> is_known{false};
  bool is_admitted = false;
  std::string reason;  ///< of a refusal
};

/// Provides OCSP to one context. Helpers call it, and no call waits for a responder.
class revocation_source {
 public:
  virtual ~revocation_source() = default;

  /// Whether the first request for a staple is under way. It takes no lock: workers call it too.
  [[nodiscard]] virtual bool awaits_staple() const noexcept = 0;
  /// returns: the current OCSP response for one of our certificates; empty if there is none.
  [[nodiscard]] virtual std::string staple_of(const x509_st&) const = 0;
  [[nodiscard]] virtual bool checks_peers() const noexcept = 0;
  /// The verdict becomes known within the timeouts of the responders. requires: checks_peers().
  [[nodiscard]] virtual std::shared_ptr<const revocation_verdict> check(peer_evidence) const = 0;
};

}  // namespace wirebird::tls
