#pragma once

#include "control/config/rows/reading.hh"

namespace wirebird::config {

/// Reads `proxy_protocol_trusted`.
void read_trusted_senders(reading&, const entry&);

/// Fails if the options of the PROXY protocol are unsafe together.
result<> check_proxy_protocol(const options&);

}  // namespace wirebird::config
