#pragma once

#include "control/server/ocsp/responder_client.hh"
#include "control/server/ocsp/response_cache.hh"
#include "dataplane/tls/crypto/revocation.hh"

#include <memory>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// How the peers of one block `tls` are checked.
struct peer_policy {
  std::string kind;                 ///< of the connections, as system events name it
  config::ocsp_peer_options rules;  ///< `verifies`: check each certificate that names a responder
  /// For routes and gateways that staple: the peer's own certificate always needs a status, from
  /// its staple, from `urls` or from its responders.
  bool needs_status = false;
  std::vector<std::string> urls{};
};

struct peer_check {
  peer_policy policy;
  tls::peer_evidence peer;
  std::shared_ptr<tls::revocation_verdict> outcome;
  std::size_t link = 0;  ///< the index of the certificate whose turn it is
};

/// Decides whether a peer's chain is free of revocations. OCSP thread.
class peer_checker {
 public:
  peer_checker(responder_client& client, response_cache& cache, reports& out)
      : client_(client), cache_(cache), out_(out) {}

  /// Goes through the chain until the verdict is known or a responder has to answer.
  void advance(const std::shared_ptr<peer_check>&);

 private:
  // Each returns whether the check goes on with the next certificate.
  [[nodiscard]] bool check_link(const std::shared_ptr<peer_check>&);
  [[nodiscard]] bool on_outcome(peer_check&, const responder_client::outcome&, bool was_revoked);
  [[nodiscard]] bool on_status(peer_check&, status);
  /// `reason`: in nats-server's words. `excuse`: the option that admits the peer anyway, or null.
  bool on_failure(peer_check&, const std::string& reason, const std::string& detail = "",
                  const char* excuse = nullptr);

  responder_client& client_;
  response_cache& cache_;
  reports& out_;
  std::size_t waiting_ = 0;  ///< checks that wait for a responder
};

}  // namespace wirebird::agent::ocsp
