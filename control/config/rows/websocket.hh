#pragma once

#include "control/config/rows/option.hh"

#include <span>
#include <string>

/// Block `websocket`: the listener for clients over WebSocket.
namespace wirebird::config {

/// returns: why the block does not fit itself or the other options, or an empty text.
[[nodiscard]] std::string websocket_conflict(const options&);

}  // namespace wirebird::config
