#include "control/os/step_sequence.hh"

#include <atomic>
#include <system_error>

namespace wirebird::agent {

using namespace std::chrono_literals;

void step_sequence::then(event_loop::task step) {
  attempt([run = std::move(step)] {
    run();
    return result<>();
  });
}

void step_sequence::wait(std::function<bool()> condition, duration timeout) {
  steps_.emplace_back([this, holds = std::move(condition), timeout]() -> std::optional<result<>> {
    if (!holds() && event_loop::now() - step_began_ < timeout) return std::nullopt;
    return result<>();
  });
}

void step_sequence::attempt_on_thread(action step) {
  struct thread_job {
    action work;
    result<> outcome;
    std::atomic<bool> is_done{false};

    void run() {
      outcome = std::exchange(work, {})();
      is_done = true;
    }
  };
  const auto job = std::make_shared<thread_job>();
  job->work = std::move(step);
  steps_.emplace_back([this, job]() -> std::optional<result<>> {
    try {
      if (!std::exchange(has_thread_, true)) std::thread(&thread_job::run, job).detach();
    } catch (const std::system_error&) {
      job->run();
    }
    if (!job->is_done) return std::nullopt;
    has_thread_ = false;
    return job->outcome;
  });
}

std::optional<result<>> step_sequence::advance() {
  for (; !empty(); steps_.pop_front()) {
    step_began_ = std::min(step_began_, event_loop::now());
    std::optional<result<>> outcome = steps_.front()();
    if (!outcome) {
      // A condition needs no event of its own. The longer it takes, the less often it is checked.
      loop_.wake_in(std::clamp<duration>((event_loop::now() - step_began_) / 32, 1ms, 100ms));
      return outcome;
    }
    step_began_ = never;
    if (*outcome) continue;
    steps_.clear();
    return outcome;
  }
  return result<>();
}

result<> step_sequence::finish() {
  std::optional<result<>> outcome;
  loop_.run_until([&] { return (outcome = advance()).has_value(); });
  return *outcome;
}

void step_sequence::cancel() {
  steps_.resize(has_thread_ ? 1 : 0);
  loop_.run_until([this] { return advance().has_value(); }, event_loop::now() + 3s);
  steps_.clear();
}

}  // namespace wirebird::agent
