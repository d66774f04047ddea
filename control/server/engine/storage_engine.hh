#pragma once

#include "control/os/restart_backoff.hh"
#include "control/os/step_sequence.hh"
#include "control/server/engine/change_tracker.hh"
#include "control/server/engine/engine_plan.hh"
#include "control/server/engine/engine_status.hh"
#include "control/server/engine/keeper_link.hh"
#include "control/server/engine/remote_outages.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "protocol/credentials/secret_file.hh"
#include "protocol/route/link_kind.hh"
#include "protocol/server_info.hh"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The nats-server that serves `jetstream`, as the main thread sees it. Without these
/// options every call does nothing. It outlives the workers. Whatever has to wait for the keeper is
/// appended to a step_sequence, and the options of such a call outlive its steps.
class storage_engine {
 public:
  /// Whether the server has a link of this kind.
  using link_test = std::function<bool(protocol::link_kind)>;

  /// `options` outlive this, and change only in a reload.
  storage_engine(event_loop& loop, const config::options& options, log& sink)
      : loop_(loop), options_(options), log_(sink) {}

  /// `bytes`: the result of container_memory_store().
  void set_default_memory_store(std::int64_t bytes) noexcept {
    plan_.inputs.default_memory_store = bytes;
  }
  /// Takes the store, checks the program and opens the listeners. Call it after the client port is
  /// bound, which shows that no other server runs on this configuration, and while the process may
  /// still change its user. `cpus`: those that no worker uses; empty: all.
  result<> open(transport&, std::span<worker::worker* const>, const std::vector<unsigned>& cpus);
  /// Starts the engine and says so in `identity`. It waits some seconds for the engine to recover
  /// its streams, so that the first clients find them.
  result<> start(protocol::server_info& identity, std::function<bool()> is_interrupted);
  /// Ends the engine cleanly, and waits for that. A clustered one needs running workers to hand its
  /// leaderships over. `on_progress` is called first, and then about once a second while the
  /// stop advances.
  void stop(const std::function<void()>& on_progress);

  /// In operator mode: the accounts whose tokens enable JetStream, in place of the options' own.
  void set_accounts(jetstream_accounts, std::uint64_t version);
  [[nodiscard]] const engine_progress& progress() const noexcept { return progress_; }
  [[nodiscard]] token_server& tokens() noexcept { return plan_.tokens(); }
  /// After start(). returns: an empty text if there is no engine.
  [[nodiscard]] std::string store_dir() const { return is_on() ? plan_.inputs.store_dir : ""; }
  /// After open().
  [[nodiscard]] const std::set<std::string>& stored_accounts() const noexcept {
    return plan_.stored_accounts;
  }

  /// Checks the options with the running engine, or starts one that nothing uses before commit().
  void prepare_reload(step_sequence&, const config::options& next);
  /// Ends an engine whose start was not committed.
  void discard_start() {
    if (is_prepared()) begin_stop();
  }
  /// Says what INFO shows of the engine after the commit of these options.
  void describe(const config::options&, protocol::server_info&) const;
  /// Applies the present options. If they have no `jetstream`, the engine begins to stop.
  void commit(const protocol::server_info&);
  /// returns: false while an engine is still stopping.
  [[nodiscard]] bool finish_stop();
  /// The engine has not applied the options and the accounts yet. progress() has the result.
  [[nodiscard]] bool is_changing() const noexcept {
    return is_on() && !has_left_ && (changes_.is_changing() || is_unsent_);
  }
  /// returns: the listener for the first worker, once; otherwise -1.
  [[nodiscard]] int take_listener() noexcept { return is_on() ? link_listener_.release() : -1; }
  /// The same for the socket of group commit, once for each keeper.
  [[nodiscard]] int take_keeper_socket() noexcept {
    return is_on() ? keeper_socket_.release() : -1;
  }
  /// Applies `js_cluster_migrate`, in each turn. `connected`: as in remote_outages.
  void follow_remotes(const std::set<std::string_view>& connected);
  /// A clustered engine gives up its leaderships, and ends as soon as the cluster can spare it.
  void on_lame_duck();
  /// The engine has not answered. The keeper restarts it if it hangs.
  void examine() {
    if (keeper_) keeper_->command(keeper_command::examine);
  }

  /// There is no engine, or its streams can be reached through the workers.
  [[nodiscard]] bool is_ready() const noexcept { return !is_on() || !status_.id.empty(); }
  [[nodiscard]] const engine_status& status() const noexcept { return status_; }

  /// In each turn in which the workers have all snapshots. returns: whether they need another one.
  [[nodiscard]] bool serve(const link_test& has_link);

 private:
  [[nodiscard]] bool is_on() const noexcept { return !status_.version.empty(); }
  [[nodiscard]] bool is_prepared() const noexcept {
    return keeper_ && !is_on() && stop_by_ == never;
  }
  void add_opening(step_sequence&, const config::options&);
  void add_start(step_sequence&, const config::options&, std::function<bool()> is_interrupted);
  /// These two add steps that are skipped after `ignore_unsupported` has tolerated a failure.
  void add_attempt(step_sequence&, const config::options&, step_sequence::action);
  void add_wait(step_sequence&, std::function<bool()> condition, duration timeout);
  /// With `ignore_unsupported`, turns a failure into a warning.
  result<> tolerate(const config::options&, result<>);
  void add_field_check(step_sequence&, const config::options&);
  void send_query(keeper_command, std::string_view file = {});
  void start_keeper();
  /// Waits until the engine has read its links, for as long as it reads on.
  void await_links(const std::function<void()>& on_progress);
  void begin_stop();
  void reload();
  /// Opens the gate for Raft and for clients. returns: whether the gate has changed.
  [[nodiscard]] bool update_gate(const link_test& has_link);
  void take_reports();
  void on_report(const keeper_link::packet&);
  void on_engine_started(const std::string& report);
  void on_keeper_replaced();
  void on_engine_gone();
  void configure();
  void update_progress();

  event_loop& loop_;
  const config::options& options_;
  log& log_;
  keeper_arguments arguments_;
  std::optional<keeper_link> keeper_;
  instant next_keeper_at_ = never;
  restart_backoff keeper_backoff_{std::chrono::seconds(1), std::chrono::seconds(10)};
  engine::engine_gate gate_;
  sockets::kernel_buffers link_buffers_;
  /// The engine dials this loopback socket, and so needs no address of its own.
  owned_descriptor link_listener_;
  owned_descriptor keeper_socket_;    ///< until the first worker takes it
  bool needs_keeper_socket_ = false;  ///< the keeper must get it before a configuration
  engine_plan plan_;
  remote_outages outages_;
  /// Of the running engine, which is asked for them once it is without a peer.
  std::shared_ptr<const engine::single_replica_list> single_replicas_;
  bool has_asked_for_single_replicas_ = false;
  change_tracker changes_{gate_, log_};
  engine_progress progress_;
  std::uint64_t accounts_version_ = 0;
  std::string program_;
  file_version started_program_{};  ///< of that file when the running engine started
  unsigned api_level_ = 0;
  std::string failure_;  ///< that the keeper has reported
  engine_status status_;
  engine_status published_status_;
  std::string started_id_;  ///< empty until the engine has recovered its streams
  std::uint8_t query_id_ = 0;
  std::optional<std::string> reply_;  ///< to the last query; empty if the keeper has ended
  instant admit_clients_at_ = never;  ///< even if the links are not up
  bool is_unsent_ = false;            ///< the keeper lacks the last setup
  bool has_stored_data_ = false;      ///< streams, or metadata that may name memory streams
  bool has_left_ = false;             ///< lame duck mode has ended the engine
  instant stop_by_ = never;           ///< set while the keeper is stopping
};

}  // namespace wirebird::agent
