// TLS over the kernel's sockets, for a server that requires it behind its INFO.
#pragma once

#include "perf/load/wire/wire.hh"

#include <memory>

namespace wirebird::load {

// Each connection passes its first line in clear and then does a full handshake. The server's
// certificate is not checked: the tool sends no secrets. One thread.
[[nodiscard]] std::unique_ptr<wire> open_tls_wire();

}  // namespace wirebird::load
