#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/monitor/text/subscription_text.hh"
#include "control/daemon/plane/snapshot.hh"
#include "protocol/plane/memory_layout.hh"

#include <array>
#include <cstdint>
#include <string>

namespace wirebird::control {

/// returns: an address of a row, in either family.
[[nodiscard]] std::string address_text(const std::array<std::uint8_t, 16>& octets);

/// Adds `proxy` if a trusted proxy has signed the connection.
void add_trusted_proxy(json_text&, const protocol::plane::connection_row&);

/// Adds one client to the list of /connz. Any thread.
void add_connection(json_text&, const snapshot&, const protocol::plane::connection_row&,
                    bool with_auth, subscription_detail);

}  // namespace wirebird::control
