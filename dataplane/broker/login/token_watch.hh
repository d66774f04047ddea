#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/auth/login.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "protocol/limits.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace wirebird::broker {

class publisher;
struct account_state;

/// Applies a user token to a client or a leaf node: it knows the limits, and closes the connection
/// when the token or its account expires or when an update of the account ends the login. Lives in
/// the session, on its worker.
class token_watch final : private timer {
 public:
  explicit token_watch(publisher& owner) noexcept : owner_(owner) {}

  /// The account may have changed since the login was judged. returns: why the worker refuses this
  /// accepted user, or an empty text. `account`: null if it is unknown.
  [[nodiscard]] static std::string_view refusal_of(const auth::user&,
                                                   const account_state* account) noexcept;

  /// Call it after the login, and whenever the account has changed. `subscriptions`: the number
  /// that the connection has. requires: the user has a token. returns: the user, with the account's
  /// present default permissions if they apply; null if the connection was closed.
  [[nodiscard]] std::shared_ptr<const auth::user> follow(std::shared_ptr<const auth::user>,
                                                         const account_state&,
                                                         std::size_t subscriptions, instant now);
  /// The connection is closed.
  void cancel() noexcept { disarm(); }

  /// The account's, narrowed by the token's.
  [[nodiscard]] const protocol::limits& limits() const noexcept { return limits_; }
  [[nodiscard]] std::size_t subscriptions_max() const noexcept { return subscriptions_max_; }

 private:
  /// Why the connection ends.
  struct ending {
    std::string_view error;  ///< for the peer; may be empty
    std::string_view log_text;
    close_reason reason = close_reason::authentication_failure;
    counter counters::*count = &counters::logins_revoked;
  };

  void on_timer(instant now) override;
  void end(const ending&, instant now);
  void end_at(instant, const ending&) noexcept;
  void follow_limits(const auth::token_login&, const account_state&) noexcept;

  static const ending user_expired, account_expired, revoked, bearer_disallowed, signer_changed,
      too_many_subscriptions;

  publisher& owner_;
  const ending* planned_ = nullptr;  ///< what the timer does
  protocol::limits limits_;
  std::size_t subscriptions_max_ = SIZE_MAX;
};

}  // namespace wirebird::broker
