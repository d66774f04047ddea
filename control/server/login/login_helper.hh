#pragma once

#include "control/server/login/auth_queue.hh"
#include "control/server/login/bcrypt_times.hh"
#include "control/server/login/login_delegate.hh"
#include "control/server/login/login_turns.hh"
#include "control/server/login/refusal_pace.hh"
#include "control/server/login/user_connections.hh"
#include "dataplane/auth/authenticator.hh"
#include "dataplane/base/time.hh"

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace wirebird::agent {

/// Threads that check logins for all workers. The first one handles logins without bcrypt: clear
/// passwords, tokens, signatures, and passwords that were accepted before. The others compute
/// hashes, which take tens of milliseconds and more each, in the order of login_turns. So a flood
/// of guesses does not delay the first kind, and every address gets its turn at the second.
class login_helper {
 public:
  /// `threads`: the number that compute hashes; at least 2, so that one expensive hash does not
  /// stop all others. start() starts them.
  explicit login_helper(std::size_t threads);
  ~login_helper();
  login_helper(const login_helper&) = delete;
  login_helper& operator=(const login_helper&) = delete;

  /// Sets the configuration. Call it before start(), and at a reload before the workers get the new
  /// configuration: a worker asks again if an answer belongs to another one. Any thread.
  void judge_by(std::shared_ptr<const auth::authenticator>);
  /// Creates a worker's queue, which lives as long as the helper. Call it before start().
  [[nodiscard]] auth_queue& open_window(std::function<void()> wake);
  /// Call it before start() if a configuration delegates logins. It outlives stop().
  void delegate_to(login_delegate& other) noexcept { delegate_ = &other; }
  /// Starts the threads that do not run yet.
  void start();
  /// Stops serving the queues and waking workers. Call it while the workers still run.
  void stop();

 private:
  using lock = std::unique_lock<std::mutex>;

  void ring() noexcept;
  void run_first();
  [[nodiscard]] bool look_at_questions();
  void look_at(auth_queue&, std::unique_ptr<auth::login_question>,
               const std::shared_ptr<const auth::authenticator>&);
  void run_hashing();
  [[nodiscard]] auth::login_answer judge_hashed(const auth::login_question&,
                                                const auth::authenticator&);
  [[nodiscard]] bool is_in_time(const auth::login_question&, unsigned cost, duration login_time);
  /// Tells refusal_pace how a login from this address ended. `took`: processor time.
  void note(const auth::login_question&, auth::login_answer&, duration took);
  [[nodiscard]] std::shared_ptr<const auth::authenticator> judge();

  std::size_t thread_count_;
  login_delegate* delegate_ = nullptr;
  std::vector<std::unique_ptr<auth_queue>> windows_;
  std::vector<std::thread> threads_;
  std::atomic<std::uint32_t> rung_{0};
  std::atomic<bool> stopping_{false};
  user_connections connections_;

  std::mutex state_;  ///< guards all members below
  std::condition_variable waiting_;
  std::shared_ptr<const auth::authenticator> judge_;
  login_turns turns_;
  bcrypt_times times_;
  refusal_pace pace_;
};

}  // namespace wirebird::agent
