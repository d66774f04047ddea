// The kernel's sockets, with TLS on the connections that ask for it.
#pragma once

#include "dataplane/tls/crypto/context.hh"
#include "perf/load/wire/wire.hh"

#include <memory>

namespace wirebird::load {

// A connection is in clear text until start_tls(). `verifies`: the server's certificate and name
// are checked. One thread.
[[nodiscard]] std::unique_ptr<wire> open_tls_wire(tls::credentials, bool verifies);

}  // namespace wirebird::load
