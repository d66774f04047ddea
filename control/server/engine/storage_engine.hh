#pragma once

#include "control/keeper/account_requests.hh"
#include "control/os/restart_backoff.hh"
#include "control/server/engine/change_tracker.hh"
#include "control/server/engine/engine_listeners.hh"
#include "control/server/engine/engine_plan.hh"
#include "control/server/engine/engine_status.hh"
#include "control/server/engine/keeper_link.hh"
#include "control/server/engine/remote_outages.hh"
#include "control/server/log/log.hh"
#include "protocol/server_info.hh"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>

namespace wirebird::agent {

/// The nats-server that serves `jetstream`, as the main thread sees it. Without these
/// options every call does nothing. It outlives the workers.
class storage_engine {
 public:
  /// `options` outlive this, and change only in a reload. `interrupt` is readable when a signal
  /// should end the wait in start().
  storage_engine(const config::options& options, log& sink, int interrupt)
      : options_(options), log_(sink), interrupt_(interrupt) {}
  ~storage_engine() { stop(); }
  storage_engine(const storage_engine&) = delete;
  storage_engine& operator=(const storage_engine&) = delete;

  /// Takes the store, checks the program and opens the listeners. Call it after the client port is
  /// bound, which shows that no other server runs on this configuration, and while the process may
  /// still change its user. `cpus`: those that no worker uses; empty: all. returns: why the server
  /// cannot start, or an empty text.
  [[nodiscard]] std::string open(transport&, std::span<worker::worker* const>,
                                 const std::vector<unsigned>& cpus);
  /// Starts the engine and says so in `identity`. It waits some seconds for the engine to recover
  /// its streams, so that the first clients find them. returns: as open().
  [[nodiscard]] std::string start(protocol::server_info& identity);
  /// Ends the engine cleanly, and waits for that. A clustered one needs running workers to hand its
  /// leaderships over.
  void stop();

  /// In operator mode: the accounts whose tokens enable JetStream, in place of the options' own.
  void set_accounts(jetstream_accounts, std::uint64_t version);
  [[nodiscard]] const engine_progress& progress() const noexcept { return progress_; }
  [[nodiscard]] token_server& tokens() noexcept { return plan_.tokens(); }
  /// After open().
  [[nodiscard]] const std::set<std::string>& stored_accounts() const noexcept {
    return plan_.stored_accounts;
  }
  /// returns: why the engine may not serve these options, or an empty text.
  [[nodiscard]] std::string refusal_of(const config::options&) const;
  /// Passes the options on after a reload.
  void reload();
  /// Starts or ends the engine after a reload has added or removed `jetstream`.
  result<> switch_over(protocol::server_info& identity);
  /// The engine has not applied the options and the accounts yet. progress() has the result.
  [[nodiscard]] bool is_changing() const noexcept {
    return is_on() && (changes_.is_changing() || is_unsent_);
  }
  /// returns: the listener for the first worker, once; otherwise -1.
  [[nodiscard]] int take_listener() noexcept { return is_on() ? listeners_.take_link() : -1; }
  /// Applies `js_cluster_migrate`, after every poll(). `connected`: as in remote_outages.
  void follow_remotes(const std::set<std::string_view>& connected);
  /// The engine has not answered. The keeper restarts it if it hangs.
  void examine() {
    if (keeper_) keeper_->examine();
  }

  /// There is no engine, or its streams can be reached through the workers.
  [[nodiscard]] bool is_ready() const noexcept { return !is_on() || !status_.id.empty(); }
  [[nodiscard]] const engine_status& status() const noexcept { return status_; }

  /// For poll(); the descriptor is -1 when there is nothing to wait for.
  [[nodiscard]] pollfd watched() const noexcept;
  /// The timeout for poll() in milliseconds; -1: none. `longest`: that of the rest of the agent.
  [[nodiscard]] int timeout_ms(int longest) const noexcept;
  /// After every poll(). returns: whether control or the workers have to notice a change.
  [[nodiscard]] bool serve();

 private:
  [[nodiscard]] bool is_on() const noexcept { return !status_.version.empty(); }
  result<> open_store();
  /// returns: `why`, unless the options say to go on without an engine.
  [[nodiscard]] std::string give_up(const std::string& why);
  /// Handles reports until the condition holds or the keeper ends, for `longest` at most.
  template <typename Condition>
  void wait_until(Condition, duration longest, int interrupt = -1);
  void take_reports();
  void on_report(const keeper_link::packet&);
  void on_keeper_replaced();
  void on_engine_gone();
  void configure();
  void update_progress();
  void describe(protocol::server_info&) const;

  const config::options& options_;
  log& log_;
  int interrupt_;
  keeper_arguments arguments_;
  std::optional<keeper_link> keeper_;
  instant next_keeper_at_ = never;
  restart_backoff keeper_backoff_{std::chrono::seconds(1), std::chrono::seconds(10)};
  engine_listeners listeners_;
  engine_plan plan_;
  remote_outages outages_;
  change_tracker changes_{listeners_.gate, log_};
  engine_progress progress_;
  std::uint64_t accounts_version_ = 0;
  std::string program_;
  unsigned api_level_ = 0;
  std::string failure_;  ///< that the keeper has reported
  engine_status status_;
  engine_access started_;  ///< its `id` is empty until the engine has recovered its streams
  instant admit_clients_at_ = never;  ///< even if the links are not up
  bool is_unsent_ = false;            ///< the keeper lacks the last setup
  bool is_stopping_ = false;
};

}  // namespace wirebird::agent
