#pragma once

#include "control/os/event_loop.hh"
#include "dataplane/base/result.hh"

#include <deque>
#include <optional>

namespace wirebird::agent {

/// Steps that run in order during the turns of an event loop, which never waits for them. A step
/// may append further steps. The first failure discards the remaining steps.
class step_sequence {
 public:
  using action = std::function<result<>()>;

  explicit step_sequence(event_loop& loop) : loop_(loop) {}

  void attempt(action step) { steps_.emplace_back(std::move(step)); }
  /// Appends a step that cannot fail.
  void then(event_loop::task);
  /// Appends a step that ends, without a failure, when the condition holds or the time is over.
  void wait(std::function<bool()> condition, duration timeout = duration::max());
  /// Appends a step that may block, and therefore gets a thread. The action must own its data,
  /// because it can outlive the sequence. Without a free thread, it runs on the loop's thread.
  void attempt_on_thread(action);

  /// Call it in each turn. returns: nothing while a step is waiting.
  std::optional<result<>> advance();
  /// Runs the loop until all steps have ended. Not for use during a turn.
  result<> finish();
  /// Discards all steps, after giving a running thread some seconds to end. Not during a turn.
  void cancel();
  [[nodiscard]] bool empty() const noexcept { return steps_.empty(); }

 private:
  event_loop& loop_;
  std::deque<std::function<std::optional<result<>>()>> steps_;
  instant step_began_ = never;
  bool has_thread_ = false;
};

}  // namespace wirebird::agent
