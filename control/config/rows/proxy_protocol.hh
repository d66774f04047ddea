#pragma once

#include "control/config/rows/reading.hh"

#include <optional>
#include <string>

namespace wirebird::config {

/// Reads and prints `proxy_protocol_trusted`.
void read_trusted_senders(reading&, const entry&);
[[nodiscard]] std::optional<value> trusted_senders_value(const options&);

/// returns: why the options of the PROXY protocol are unsafe together; empty if they are not.
[[nodiscard]] std::string proxy_protocol_conflict(const options&);

}  // namespace wirebird::config
