#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/time.hh"
#include "dataplane/worker/clock.hh"

#include <chrono>
#include <functional>

namespace wirebird::agent {

/// The two clocks of a resolver. They are those of the system unless a simulation replaces them.
struct resolver_clock {
  std::function<instant()> now = worker::read_clock;
  /// The time since 1970, which may be set at any moment.
  std::function<duration()> wall_time = [] {
    return std::chrono::system_clock::now().time_since_epoch();
  };

  [[nodiscard]] auth::unix_seconds wall_seconds() const {
    return std::chrono::floor<std::chrono::seconds>(wall_time()).count();
  }
};

}  // namespace wirebird::agent
