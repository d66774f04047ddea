#pragma once

#include "dataplane/base/result.hh"

#include <cstddef>
#include <map>
#include <string>

namespace wirebird::agent::ocsp {

/// The revocations in the OCSP peer cache of nats-server.
struct nats_revocations {
  /// By fingerprint, the time at which nats-server stored the revocation, in seconds since 1970.
  std::map<std::string, double> cached_at;
  std::size_t damaged_entries = 0;
};

/// Reads nats-server's `cache.json`. A missing file counts as empty. The signed responses in the
/// file are not needed, because a revocation admits no peer.
result<nats_revocations> read_nats_revocations(const std::string& path);

}  // namespace wirebird::agent::ocsp
