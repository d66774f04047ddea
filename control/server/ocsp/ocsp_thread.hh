#pragma once

#include "control/server/ocsp/peer_checker.hh"
#include "control/server/ocsp/staples.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace wirebird::agent::ocsp {

/// The thread that talks to responders, verifies their responses and stores them.
class ocsp_thread {
 public:
  /// throws: std::runtime_error if libcurl, a descriptor or a thread is not available.
  ocsp_thread();
  ~ocsp_thread() { stop(); }
  ocsp_thread(const ocsp_thread&) = delete;
  ocsp_thread& operator=(const ocsp_thread&) = delete;

  /// Any thread.
  [[nodiscard]] std::shared_ptr<const tls::revocation_verdict> check(const peer_policy&,
                                                                     tls::peer_evidence);

  // Main thread.
  void use(const std::vector<staple_plan>&, const config::ocsp_cache_options&);
  /// Readable when there are reports.
  [[nodiscard]] int descriptor() const noexcept { return has_reports_.get(); }
  [[nodiscard]] reports take_reports();
  /// Saves the cache.
  void stop();

 private:
  void post(std::function<void()>);
  void run();

  reports collected_;
  responder_client client_;
  response_cache cache_{collected_};
  peer_checker peers_{client_, cache_, collected_};
  staple_renewer staples_{client_, collected_};
  bool is_stopping_ = false;
  std::atomic<std::size_t> queued_checks_{0};
  owned_descriptor has_reports_;
  std::mutex mutex_;  ///< guards the next two members
  std::vector<std::function<void()>> tasks_;
  reports offered_;
  std::thread thread_;
};

}  // namespace wirebird::agent::ocsp
