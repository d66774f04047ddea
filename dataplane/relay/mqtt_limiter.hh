#pragma once

#include "dataplane/auth/mqtt_rates.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/relay/mqtt_scanner.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::relay {

/// Holds one MQTT client to the rate limits of its user and its account, by the rules of
/// broker::rate_limiter: a PUBLISH waits for what has been charged before it, and then passes
/// whole. Nothing is charged until the engine has accepted the login, since any client can claim a
/// name.
class mqtt_limiter final : public timer {
 public:
  /// Both outlive this. `client` is asked to offer its bytes again when a wait ends.
  mqtt_limiter(stream::connection& client, timer_wheel& timers) noexcept
      : client_(client), timers_(timers) {}

  /// Charges the client's next bytes. `rates`: null if there are no limits. returns: how many may
  /// pass now, or nothing if they cannot be counted and the connection must be closed.
  [[nodiscard]] std::optional<std::size_t> admit(byte_view bytes, const auth::mqtt_rates* rates,
                                                 instant now);
  /// Looks for the CONNACK in the engine's next bytes.
  void on_engine_bytes(byte_view bytes) noexcept;
  /// The limits have been replaced, which ends a wait.
  void on_new_rates() noexcept;

 private:
  [[nodiscard]] bool is_waiting() const noexcept { return is_armed() || awaits_login_; }
  /// `limits`: null for an unknown name before its login. returns: false if the PUBLISH has to
  /// wait.
  [[nodiscard]] bool begin_publish(const auth::mqtt_rates::limits* limits, instant now) noexcept;
  void on_timer(instant now) override;

  stream::connection& client_;
  timer_wheel& timers_;
  mqtt_scanner scanner_;
  std::uint8_t connack_left_ = 4;  ///< bytes; the last one is the return code
  bool is_logged_in_ = false;
  bool awaits_login_ = false;
  bool has_turn_ = false;  ///< it has waited, and has not published since
};

}  // namespace wirebird::relay
