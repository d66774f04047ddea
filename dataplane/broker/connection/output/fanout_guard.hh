#pragma once

#include "dataplane/base/check.hh"

namespace wirebird::broker {

/// Checks that nothing publishes within a fan-out, which would overwrite the destinations and the
/// open batch of the outer message. Each callback that a fan-out can reach goes through it:
///
///     batch.guard.call(observer)->on_delivered(message, false);
class fanout_guard {
 public:
  /// Forbids publishing until the end of the expression.
  template <typename Callee>
  class scope {
   public:
    scope(unsigned& depth, Callee* callee) noexcept : depth_(depth), callee_(callee) { ++depth_; }
    ~scope() { --depth_; }
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;

    Callee* operator->() const noexcept { return callee_; }

   private:
    unsigned& depth_;
    Callee* callee_;
  };

  template <typename Callee>
  [[nodiscard]] scope<Callee> call(Callee* callee) noexcept {
    return {depth_, callee};
  }

  void check_may_publish() const noexcept {
    check(depth_ == 0, "a callback has published within a fan-out");
  }
  /// The same for the path of ordinary messages, where a release does not check.
  void assert_may_publish() const noexcept {
    if constexpr (is_checking_build) check_may_publish();
  }

 private:
  unsigned depth_ = 0;
};

}  // namespace wirebird::broker
