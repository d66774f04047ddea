#pragma once

#include "control/config/rows/option.hh"

/// Block `websocket`: the listener for clients over WebSocket.
namespace wirebird::config {

/// Fails if the block does not fit itself or the other options.
result<> check_websocket(const options&);

}  // namespace wirebird::config
