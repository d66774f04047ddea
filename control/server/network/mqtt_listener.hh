#pragma once

#include "control/config/options.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "dataplane/base/result.hh"
#include "protocol/server_info.hh"

#include <span>
#include <string>

/// The listener of the block `mqtt`; without its port nothing happens. Main thread, before the
/// workers run.
namespace wirebird::agent {

/// Gives each worker its stages, reserves the port, and notes the address in `identity`.
result<> open_mqtt(const config::options&, transport&, std::span<worker::worker* const>,
                   protocol::server_info& identity);
/// Accepts connections from now on.
result<> listen_for_mqtt(const config::options&, const protocol::server_info&, transport&, log&);
/// returns: what /varz shows of the block, except for the address and the certificate.
[[nodiscard]] std::string mqtt_options_json(const config::mqtt_options&);

}  // namespace wirebird::agent
