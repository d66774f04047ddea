#pragma once

#include "control/config/operator_options.hh"
#include "control/os/http_pool.hh"
#include "dataplane/base/result.hh"

#include <list>

namespace wirebird::agent {

/// Fetches account tokens from an HTTP account server, many at a time. The loop's thread.
class url_fetcher {
 public:
  /// throws: std::runtime_error if libcurl cannot be loaded.
  explicit url_fetcher(event_loop& loop) : pool_(loop, connections_max) {}

  /// `done` is called within the timeout. An empty key requests the URL itself.
  void fetch(const config::resolver_options&, const config::resolver_tls&, const std::string& key,
             std::function<void(result<std::string>)> done);
  [[nodiscard]] std::size_t open_requests() const noexcept { return open_.size(); }

 private:
  static constexpr long connections_max = 32;

  http_pool pool_;
  std::list<event_loop::handle> open_;
};

}  // namespace wirebird::agent
