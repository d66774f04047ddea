#pragma once

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Why a client's connection is over, in the words that /connz and the log use.
enum class close_reason : std::uint8_t {
  client_closed,
  authentication_failure,
  authentication_timeout,
  slow_consumer_pending_bytes,
  slow_consumer_write_deadline,
  write_error,
  read_error,
  parse_error,
  stale_connection,
  protocol_violation,
  bad_client_protocol_version,
  maximum_connections_exceeded,
  maximum_payload_exceeded,
  maximum_control_line_exceeded,
  server_shutdown,
  no_responders_requires_headers,
  kicked,  ///< by an operator; in the words of newer nats-servers
  tls_handshake_failure,
  maximum_account_connections_exceeded,
  authentication_expired,
  credentials_revoked,
  maximum_subscriptions_exceeded,
  proxy_not_trusted,
  proxy_required,
  duplicate_client_id,
  storage_failure,
  maximum_user_connections_exceeded,
};

[[nodiscard]] std::string_view to_string(close_reason) noexcept;
/// `refusal`: the `reason` of an auth::login_answer.
[[nodiscard]] close_reason close_reason_of_refusal(std::string_view refusal) noexcept;
[[nodiscard]] constexpr bool is_refused_login(close_reason reason) noexcept {
  return reason == close_reason::authentication_failure ||
         reason == close_reason::proxy_not_trusted || reason == close_reason::proxy_required;
}

}  // namespace wirebird::broker
