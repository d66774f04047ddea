#pragma once

#include "dataplane/base/timer_wheel.hh"

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::engine {

class engine_session;

/// Interest in the reply subjects of requests that have just come through a gateway.
///
/// Between clusters, a request and the interest in its reply travel on different connections. If
/// the request arrives first, the engine would discard its own response. So the engine gets the
/// interest in advance, in a queue group whose end cannot remove the real interest.
class provisional_interest final : private timer {
 public:
  provisional_interest(engine_session& session, timer_wheel& timers) noexcept
      : session_(session), timers_(timers) {}
  ~provisional_interest() override = default;

  // These two append what the engine has to get to `lines`.
  void add(std::string& lines, std::string_view account, std::string_view reply, instant now);
  /// The real interest has come and gone, so a pull with a matching reply must get no message.
  void withdraw_matching(std::string& lines, std::string_view account, std::string_view pattern);

 private:
  using expiry_map = std::map<std::pair<std::string, std::string>, instant>;

  void on_timer(instant now) override;
  /// returns: the next entry.
  expiry_map::iterator withdraw(std::string& lines, expiry_map::iterator);

  engine_session& session_;
  timer_wheel& timers_;
  expiry_map expiries_;  ///< by account and reply subject
};

}  // namespace wirebird::engine
