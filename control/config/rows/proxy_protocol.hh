#pragma once

#include "control/config/rows/reading.hh"

#include <string>

namespace wirebird::config {

/// Reads `proxy_protocol_trusted`.
void read_trusted_senders(reading&, const entry&);

/// returns: why the options of the PROXY protocol are unsafe together; empty if they are not.
[[nodiscard]] std::string proxy_protocol_conflict(const options&);

}  // namespace wirebird::config
