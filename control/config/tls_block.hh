#pragma once

#include "control/config/ocsp_options.hh"
#include "dataplane/tls/settings.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::tls {
class context;
}

namespace wirebird::config {

/// One block `tls`: of clients, of the cluster, or of WebSocket.
struct tls_block {
  struct key_pair {
    std::string cert_file;
    std::string key_file;
  };
  std::vector<key_pair> certificates;
  std::string ca_file;  ///< empty: the authorities of the system
  tls::settings rules;
  bool maps_users = false;         ///< `verify_and_map`
  bool checks_known_urls = false;  ///< `verify_cert_and_check_known_urls`
  bool mentions_verify = false;    ///< so a reload may turn that off
  bool mentions_pins = false;      ///< likewise
  std::string place;               ///< what complaints about the block begin with
  /// The rules with the content of the files; null until load_certificates().
  std::shared_ptr<const tls::context> loaded;
  std::optional<ocsp_peer_options> ocsp_peer;

  [[nodiscard]] bool checks_revocation() const noexcept { return ocsp_peer && ocsp_peer->verifies; }
};

/// What the blocks of all optional listeners have in common.
struct listener_options {
  std::string host = "0.0.0.0";       ///< listen address, as written
  std::optional<std::uint16_t> port;  ///< 0: any free one; nothing: no listener
  std::optional<tls_block> tls;
  std::vector<std::string> allow_networks{};  ///< of TCP peers; empty: all
  std::string place{};  ///< what complaints about the block begin with; empty: flags made it
};

}  // namespace wirebird::config
