#include "dataplane/broker/types/close_reason.hh"

#include "dataplane/auth/proxy_refusals.hh"

namespace wirebird::broker {

std::string_view to_string(close_reason reason) noexcept {
  switch (reason) {
    case close_reason::client_closed: return "Client Closed";
    case close_reason::authentication_failure: return "Authentication Failure";
    case close_reason::authentication_timeout: return "Authentication Timeout";
    case close_reason::slow_consumer_pending_bytes: return "Slow Consumer (Pending Bytes)";
    case close_reason::slow_consumer_write_deadline: return "Slow Consumer (Write Deadline)";
    case close_reason::write_error: return "Write Error";
    case close_reason::read_error: return "Read Error";
    case close_reason::parse_error: return "Parse Error";
    case close_reason::stale_connection: return "Stale Connection";
    case close_reason::protocol_violation: return "Protocol Violation";
    case close_reason::bad_client_protocol_version: return "Bad Client Protocol Version";
    case close_reason::maximum_connections_exceeded: return "Maximum Connections Exceeded";
    case close_reason::maximum_payload_exceeded: return "Maximum Message Payload Exceeded";
    case close_reason::maximum_control_line_exceeded: return "Maximum Control Line Exceeded";
    case close_reason::server_shutdown: return "Server Shutdown";
    case close_reason::no_responders_requires_headers: return "No Responders Requires Headers";
    case close_reason::kicked: return "Kicked";
    case close_reason::tls_handshake_failure: return "TLS Handshake Failure";
    case close_reason::maximum_account_connections_exceeded:
      return "Maximum Account Connections Exceeded";
    case close_reason::authentication_expired: return "Authentication Expired";
    case close_reason::credentials_revoked: return "Credentials Revoked";
    case close_reason::maximum_subscriptions_exceeded: return "Maximum Subscriptions Exceeded";
    case close_reason::proxy_not_trusted: return "Proxy Not Trusted";
    case close_reason::proxy_required: return "Proxy Required";
    case close_reason::duplicate_client_id: return "Duplicate Client ID";
    case close_reason::storage_failure: return "Storage Failure";
    case close_reason::maximum_user_connections_exceeded:
      return "Maximum User Connections Exceeded";
  }
  return "Unknown State";
}

close_reason close_reason_of_refusal(std::string_view refusal) noexcept {
  if (refusal == auth::untrusted_proxy_refusal) return close_reason::proxy_not_trusted;
  if (refusal == auth::missing_proxy_refusal || refusal.ends_with(auth::token_proxy_refusal))
    return close_reason::proxy_required;
  return close_reason::authentication_failure;
}

}  // namespace wirebird::broker
