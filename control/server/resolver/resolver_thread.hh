#pragma once

#include "control/config/options.hh"
#include "control/server/resolver/account_resolver.hh"
#include "control/server/resolver/claims_service.hh"
#include "control/server/resolver/older_engines.hh"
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
#include <thread>
#include <vector>

namespace wirebird::agent {

/// Runs the resolver on a thread of its own, so that signatures, files and lookups delay neither
/// the workers nor the main thread. After each round it waits until the main thread has applied its
/// news. So changes that arrive meanwhile share one snapshot, and the answer to an update is sent
/// only when every worker has it.
class resolver_thread final : public accounts::account_demand {
 public:
  using applier = std::function<void(resolver_news)>;

  explicit resolver_thread(const config::options&);
  ~resolver_thread();
  resolver_thread(const resolver_thread&) = delete;
  resolver_thread& operator=(const resolver_thread&) = delete;

  // The main thread's side.
  /// returns: why it failed, or an empty text.
  [[nodiscard]] std::string open(const config::options&);
  /// Between open() and start(). returns: why a URL resolver does not answer, or an empty text.
  [[nodiscard]] std::string probe() { return fetcher_ ? fetcher_->probe() : ""; }
  /// After probe(): has a URL resolver fetch these accounts, and waits until it has them or fails.
  void prefetch(const std::set<std::string>& keys);
  /// Between open() and start().
  [[nodiscard]] const jetstream_accounts& jetstream() const noexcept {
    return resolver_.jetstream();
  }
  /// Between open() and start(): whether the account was deleted, or has a token that is expired or
  /// has no JetStream.
  [[nodiscard]] bool has_lost_jetstream(const std::string& key) const;
  /// Applies the first round at once and starts the thread. The worker outlives stop().
  void start(worker::worker& first, const protocol::server_info&, const applier&);
  void describe_server(protocol::server_description);
  void on_engine(const engine_progress&);
  void reload(const config::operator_options&);
  /// It is readable when serve() has work.
  [[nodiscard]] int descriptor() const noexcept { return to_main_.get(); }
  void serve(const applier&);
  void stop();

  // Any thread.
  void fetch(std::string key);
  /// As want(), but it may block.
  void load(const std::string& key);
  [[nodiscard]] bool want(std::span<const std::string> names) noexcept override;

 private:
  struct requests {
    std::vector<std::string> fetched;
    std::vector<std::string> wanted;
    std::vector<url_fetcher::response> responses;
    std::optional<config::operator_options> reload;
    std::optional<protocol::server_description> server;
    std::optional<engine_progress> engine;
  };

  void start_fetcher();
  void run();
  void flush();
  void wait();
  /// Both return false when the thread has to end.
  [[nodiscard]] bool take_requests();
  [[nodiscard]] bool hand_over(resolver_news);

  account_resolver resolver_;
  std::optional<internal_client> client_;  ///< with a system account, as the next
  std::optional<claims_service> claims_;
  std::optional<std::string> cluster_domain_;  ///< of JetStream; nothing without a cluster
  std::optional<older_engines> older_engines_;
  owned_descriptor to_resolver_;  ///< an eventfd, as the next
  owned_descriptor to_main_;

  std::mutex mutex_;  ///< guards the next four members
  requests requests_;
  std::optional<resolver_news> news_;
  bool is_applied_ = false;
  bool is_stopping_ = false;
  std::condition_variable applied_;

  std::optional<url_fetcher> fetcher_;
  bool is_fetching_ = false;
  std::thread thread_;
};

}  // namespace wirebird::agent
