#pragma once

#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/stream/websocket_link.hh"
#include "protocol/connect_options.hh"

/// What differs for a client that came over WebSocket.
namespace wirebird::broker {

/// Cookies stand in for the credentials that CONNECT lacks.
void add_cookies(protocol::connect_options&, const stream::cookie_login&);
/// Sets status and text of the close frame, unless the filter has a reason of its own.
void tell_close_reason(stream::websocket_link&, close_reason) noexcept;

}  // namespace wirebird::broker
