#pragma once

#include "control/config/options.hh"
#include "control/server/login/account_source.hh"
#include "control/server/resolver/jetstream_accounts.hh"
#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/result.hh"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

class control_link;
class event_loop;
class log;
class resolver_thread;
class snapshots;
class storage_engine;
class worker_pool;
struct resolver_update;

/// The accounts of operator mode. It passes the resolver's changes to the workers, to
/// wirebird-control and to the storage engine, and only then to logins. Without an operator it does
/// nothing. Main thread, except for the functions of account_source.
class account_service final : public account_source {
 public:
  /// All of them outlive stop().
  account_service(event_loop&, log&, snapshots&, worker_pool&, control_link&, storage_engine&);
  ~account_service();
  account_service(const account_service&) = delete;
  account_service& operator=(const account_service&) = delete;

  /// Opens the resolver's directory, or contacts its account server. Call it as the user that the
  /// server will be.
  result<> open(const config::options&);
  /// requires: the workers run.
  void start();
  void reload(const config::options&);
  /// The accounts of the last reload are not applied yet.
  [[nodiscard]] bool is_reloading() const noexcept { return open_reloads_ > 0; }
  /// What the last finished reload has not applied; empty if it has applied everything.
  [[nodiscard]] const std::string& reload_error() const noexcept { return reload_error_; }
  /// Passes the server's current identity to the resolver, for its replies.
  void describe_server();
  /// Passes the storage engine's progress to the resolver. Call it in each turn.
  void follow_engine();
  /// Call it while the workers still run.
  void stop();

  [[nodiscard]] std::optional<account_lookup> find(std::string_view key) override;
  void fetch(std::string key, std::function<void(account_lookup)> done) override;

 private:
  void pin(const config::options&);
  void apply(resolver_update);
  /// The part of apply() that needs the changes in all workers.
  void conclude(resolver_update&);
  void publish(std::vector<accounts::account_change>&);

  event_loop& loop_;
  log& log_;
  snapshots& snapshots_;
  worker_pool& workers_;
  control_link& control_;
  storage_engine& engine_;
  config::jetstream_options jetstream_;  ///< for its domains
  std::string mapped_system_account_;    ///< empty unless config::maps_system_domain()
  std::unique_ptr<resolver_thread> resolver_;
  engine_progress progress_;  ///< as the resolver knows it
  bool is_started_ = false;
  unsigned open_reloads_ = 0;
  std::string reload_error_;

  std::mutex mutex_;                 ///< guards the members below
  std::vector<std::string> pinned_;  ///< sorted; empty: all accounts may log in
  /// The accounts that logins have used. A key points into its value.
  std::map<std::string_view, std::shared_ptr<const auth::account_logins>> usable_;
  std::multimap<std::string, std::function<void(account_lookup)>> waiting_;
};

}  // namespace wirebird::agent
