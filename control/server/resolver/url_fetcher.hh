#pragma once

#include "control/config/operator_options.hh"
#include "dataplane/base/result.hh"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// Fetches account tokens from an HTTP account server, many at a time, on a thread of its own. It
/// loads libcurl when it is opened, so that no other server pays the memory for that library. It
/// uses no proxy, whatever the environment says.
class url_fetcher {
 public:
  struct response {
    std::string key;
    std::string token;
    std::string error;
  };

  url_fetcher(const config::resolver_options&, config::resolver_tls);
  ~url_fetcher();
  url_fetcher(const url_fetcher&) = delete;
  url_fetcher& operator=(const url_fetcher&) = delete;

  /// Loads libcurl.
  result<> open();
  /// Requests the URL itself and waits for the response. Between open() and start(). returns: why
  /// it failed, or an empty text.
  [[nodiscard]] std::string probe();
  /// `on_result` is called on the fetcher's thread. requires: open().
  void start(std::function<void(response)> on_result);
  /// Any thread. A response follows within the timeout. `key`: a valid account key.
  void fetch(std::string key);
  /// Any thread. It applies to the requests that begin from now on.
  void use(const config::resolver_options&, const config::resolver_tls&);

 private:
  class transfers;

  config::resolver_options options_;
  config::resolver_tls tls_;
  std::unique_ptr<transfers> transfers_;
  std::mutex mutex_;
  std::vector<std::string> queued_;  ///< guarded by `mutex_`
  std::optional<std::pair<config::resolver_options, config::resolver_tls>> next_;  ///< likewise
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

}  // namespace wirebird::agent
