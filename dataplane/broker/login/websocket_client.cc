#include "dataplane/broker/login/websocket_client.hh"

namespace wirebird::broker {

namespace {

stream::close_status close_status_of(close_reason reason) noexcept {
  switch (reason) {
    case close_reason::client_closed: return stream::close_status::normal;
    case close_reason::server_shutdown:
    case close_reason::stale_connection: return stream::close_status::going_away;
    case close_reason::parse_error:
    case close_reason::protocol_violation:
    case close_reason::bad_client_protocol_version: return stream::close_status::protocol_error;
    case close_reason::maximum_payload_exceeded: return stream::close_status::message_too_big;
    default: return stream::close_status::policy_violation;
  }
}

}  // namespace

void add_cookies(protocol::connect_options& said, const stream::cookie_login& cookies) {
  if (said.user.empty()) said.user = cookies.user;
  if (said.pass.empty()) said.pass = cookies.password;
  if (said.auth_token.empty()) said.auth_token = cookies.token;
  if (said.jwt.empty()) said.jwt = cookies.jwt;
}

void tell_close_reason(stream::websocket_link& link, close_reason reason) noexcept {
  if (!link.reason.empty()) return;
  link.status = close_status_of(reason);
  link.reason = to_string(reason);
}

}  // namespace wirebird::broker
