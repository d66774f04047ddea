#pragma once

#include "control/os/task_threads.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace wirebird::agent {

/// Lets the storage engine load an account from only one token request at a time. Any thread.
///
/// nats-server fetches the token once for each request that needs an account which is not loaded.
/// If a second response arrives while the first is being applied, the engine publishes the
/// unfinished account, and JetStream calls fail with error 10039. So further responses wait until
/// the engine says that it has the account. A thread of this class asks the engine.
///
/// A subscription on the route of a clustered engine would also publish an unfinished account, so
/// the broker makes the engine load the account first (dataplane/engine/engine_session.cc).
class account_loads {
 public:
  /// Asks whether the engine has loaded the account, and may block for a few seconds.
  using probe = std::function<bool(const std::string& key)>;

  /// `on_change` is called whenever admit() may have a new result.
  explicit account_loads(std::function<void()> on_change) : on_change_(std::move(on_change)) {}

  /// throws: std::system_error.
  void start() { prober_.start(1); }
  void stop() { prober_.stop(); }

  void on_engine_ready(probe);
  /// The next engine has to load all accounts again.
  void on_engine_gone();
  /// returns: whether the engine may get the token now. If not, call again after `on_change`.
  [[nodiscard]] bool admit(const std::string& key);

 private:
  enum class state : std::uint8_t { loading, probing, loaded };

  void on_probed(const std::string& key, std::uint64_t engine_run, bool is_loaded);

  std::function<void()> on_change_;
  std::mutex mutex_;  ///< guards the next three members
  std::map<std::string, state> accounts_;
  probe probe_;                   ///< empty while no engine is ready
  std::uint64_t engine_run_ = 0;  ///< counts the engines that have ended
  task_threads prober_;
};

}  // namespace wirebird::agent
