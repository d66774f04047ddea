#pragma once

#include "control/config/options.hh"
#include "control/server/log/log.hh"
#include "control/server/workers/internal_client.hh"
#include "dataplane/base/result.hh"
#include "protocol/server_info.hh"

#include <memory>
#include <optional>
#include <string>

namespace wirebird::agent {

namespace ocsp {
class ocsp_thread;
class setup;
}  // namespace ocsp

/// OCSP stapling and the revocation checks of peers. A server that needs neither has no thread for
/// them and does not load libcurl. Main thread.
class ocsp_service {
 public:
  struct changes {
    bool must_stop = false;                       ///< one of our certificates is no longer good
    std::optional<std::string> cache_statistics;  ///< a JSON object; empty without a cache
  };

  ocsp_service(event_loop&, log&);
  ~ocsp_service();

  /// Waits for the first staples. Call it before the workers get the contexts.
  result<> start(const config::options&, worker::worker& first);
  /// The part of a reload that can fail.
  result<> prepare(const config::options&);
  /// Applies what was prepared, without waiting. Call it before the workers get the contexts.
  void commit();

  /// Writes log lines and publishes system events.
  [[nodiscard]] changes serve(const protocol::server_info&);
  /// Call it after the TLS helpers have stopped.
  void stop();

 private:
  event_loop& loop_;
  log& log_;
  worker::worker* first_worker_ = nullptr;
  std::string system_account_;
  std::unique_ptr<ocsp::setup> current_;
  std::unique_ptr<ocsp::setup> prepared_;
  std::unique_ptr<ocsp::ocsp_thread> thread_;
  std::unique_ptr<internal_client> events_;  ///< from the first event on
};

}  // namespace wirebird::agent
