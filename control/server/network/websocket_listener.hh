#pragma once

#include "control/config/options.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/server_info.hh"

#include <span>
#include <string>

/// The listener of the block `websocket`; without its port both functions do nothing. Main thread,
/// before the workers run. Both return one sentence on why they failed, or an empty text.
namespace wirebird::agent {

/// Gives each worker its stages, reserves the port, and fills `made`.
[[nodiscard]] std::string open_websocket(const config::options&, transport&,
                                         std::span<worker::worker* const>,
                                         protocol::websocket_info& made);
/// Accepts connections from now on.
[[nodiscard]] std::string listen_for_websocket(const protocol::websocket_info&, transport&, log&);

}  // namespace wirebird::agent
