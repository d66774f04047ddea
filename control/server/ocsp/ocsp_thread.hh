#pragma once

#include "control/server/ocsp/peer_checker.hh"
#include "control/server/ocsp/staples.hh"

#include <memory>
#include <mutex>
#include <vector>

namespace wirebird::agent::ocsp {

/// The thread that talks to responders, verifies their responses and stores them.
class ocsp_thread {
 public:
  /// `main` gets a turn when there are reports.
  /// throws: std::runtime_error if libcurl, a descriptor or a thread is not available.
  explicit ocsp_thread(event_loop& main);
  ~ocsp_thread() { stop(); }

  /// Any thread.
  [[nodiscard]] std::shared_ptr<const tls::revocation_verdict> check(const peer_policy&,
                                                                     tls::peer_evidence);

  // Main thread.
  void use(const std::vector<staple_plan>&, const config::ocsp_cache_options&);
  [[nodiscard]] reports take_reports();
  /// Saves the cache.
  void stop();

 private:
  event_loop loop_;
  reports collected_;
  responder_client client_{loop_};
  response_cache cache_{collected_};
  peer_checker peers_{client_, cache_, collected_};
  staple_renewer staples_{client_, collected_};
  std::atomic<std::size_t> queued_checks_{0};
  std::mutex mutex_;  ///< guards offered_
  reports offered_;
};

}  // namespace wirebird::agent::ocsp
