#pragma once

#include "control/config/options.hh"
#include "control/server/resolver/account_resolver.hh"
#include "control/server/resolver/claims_service.hh"
#include "control/server/resolver/url_fetcher.hh"
#include "control/server/workers/internal_client.hh"
#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Runs the resolver on a thread of its own, so that signatures, files and lookups delay neither
/// the workers nor the main thread. After each round it waits until the main thread has applied its
/// news. So changes that arrive meanwhile share one snapshot, and the answer to an update is sent
/// only when every worker has it.
class resolver_thread final : public accounts::account_demand {
 public:
  /// throws: std::system_error.
  explicit resolver_thread(const config::options&);
  ~resolver_thread() { stop(); }

  // The main thread's side.
  result<> open(const config::options&);
  /// Between open() and start(): fails if a URL resolver does not answer.
  result<> probe();
  /// After probe(): has a URL resolver fetch these accounts, and waits until it has them or fails.
  void prefetch(const std::set<std::string>& keys);
  /// Between open() and start().
  [[nodiscard]] const jetstream_accounts& jetstream() const noexcept {
    return resolver_.jetstream();
  }
  /// Between open() and start(): whether the account was deleted, or has a token that is expired or
  /// has no JetStream.
  [[nodiscard]] bool has_lost_jetstream(const std::string& key) const;
  /// Runs the first round on the calling thread. The worker outlives stop().
  [[nodiscard]] resolver_update first_round(worker::worker& first, const protocol::server_info&);
  /// Call it when the first round is applied. `on_update` is called on the resolver's thread.
  void start(std::function<void(resolver_update)> on_update);
  void on_applied();
  void describe_server(protocol::server_description);
  void on_engine(const engine_progress&);
  /// `republished`: accounts that other options of the server affect.
  void reload(const config::operator_options&, std::vector<std::string> republished);
  void stop();

  // Any thread.
  void fetch(std::string key);
  /// As want(), but it may block.
  void load(const std::string& key);
  [[nodiscard]] bool want(std::span<const std::string> names) noexcept override;

 private:
  void look_up(const std::string& key);
  void take_wanted();
  void run_round();
  void flush();

  event_loop loop_;
  account_resolver resolver_;
  config::resolver_tls tls_;
  std::optional<url_fetcher> fetcher_;
  std::optional<internal_client> client_;  ///< with a system account, as the next
  std::optional<claims_service> claims_;
  std::function<void(resolver_update)> on_update_;
  /// An eventfd. Workers cannot use event_loop::post(), which takes a lock.
  owned_descriptor has_wanted_;
  descriptor_watch wanted_watch_{loop_, -1, [this] { take_wanted(); }};

  std::mutex mutex_;  ///< guards the members below
  std::vector<std::string> wanted_;
  bool is_applied_ = false;
  bool is_stopping_ = false;
  std::condition_variable applied_;
};

}  // namespace wirebird::agent
