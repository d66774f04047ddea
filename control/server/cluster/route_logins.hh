#pragma once

#include "control/os/task_threads.hh"
#include "dataplane/auth/secret.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// Judges passwords of routes against a bcrypt hash, on a thread of its own that starts with the
/// first question: one takes 50 ms and more. Every question gets its turn, and after each one an
/// address lets another one go first. The main thread asks and takes the answers.
class route_logins {
 public:
  route_logins();

  /// Readable when answers wait.
  [[nodiscard]] int descriptor() const noexcept { return bell_.get(); }
  /// Whether this password was right before: then it needs no question.
  [[nodiscard]] bool is_proven(const auth::secret& kept, const auth::secret& said);
  /// requires: one question for each route. `address`: of the peer.
  void ask(std::uint64_t route, const std::string& address, auth::secret kept, auth::secret said);
  /// The route has ended: it needs no answer.
  void forget(std::uint64_t route);
  /// returns: a route and whether its password is right; nothing when no answer waits.
  [[nodiscard]] std::optional<std::pair<std::uint64_t, bool>> next_answer();

 private:
  struct question {
    std::uint64_t route = 0;
    std::string address;
    auth::secret kept;
    auth::secret said;
  };
  void answer_next();
  /// requires: one waits, and the lock.
  [[nodiscard]] question take_next();

  owned_descriptor bell_;
  std::mutex lock_;  // of what follows, but for the thread itself
  std::deque<question> questions_;
  std::string last_address_;
  question proven_;  ///< the last one with the right password
  std::vector<std::pair<std::uint64_t, bool>> answers_;
  std::size_t tasks_ = 0;  ///< calls of answer_next() that have not begun
  task_threads thread_;
};

}  // namespace wirebird::agent
