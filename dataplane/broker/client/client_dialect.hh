#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/close_reason.hh"

#include <string>
#include <string_view>

namespace wirebird::broker {

struct live_packets;
struct outgoing_message;

/// Replaces the NATS protocol of a client_session, which owns it. Logins, accounts, limits, flow
/// control and monitoring remain the session's.
class client_dialect {
 public:
  virtual ~client_dialect() = default;

  /// As client_input::parse().
  virtual void parse(const slice& piece, std::string_view& input, instant now) = 0;
  /// The client has joined its account.
  virtual void on_login(instant now) = 0;
  /// The subscriptions have been checked against new permissions.
  virtual void on_permissions_changed(instant now) = 0;
  /// Called where a NATS client would get its PONG.
  virtual void on_workers_caught_up(instant now) = 0;
  /// As subscriber::withhold().
  [[nodiscard]] virtual bool withhold(const live_packets&, instant now) = 0;
  /// As subscriber::encode().
  virtual void encode(const outgoing_message&, std::string& packets, instant now) = 0;
  /// As publisher::is_busy().
  [[nodiscard]] virtual bool is_busy() const noexcept = 0;
  /// May be called within a fan-out, so it must not publish.
  virtual void on_closing(close_reason, instant now) = 0;
  virtual void release_input() noexcept = 0;
};

}  // namespace wirebird::broker
