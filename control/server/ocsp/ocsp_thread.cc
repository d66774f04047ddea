#include "control/server/ocsp/ocsp_thread.hh"

#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include <pthread.h>
#include <sys/eventfd.h>

namespace wirebird::agent::ocsp {

ocsp_thread::ocsp_thread() : has_reports_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  if (!has_reports_) throw std::system_error(errno, std::generic_category());
  thread_ = std::thread([this] { run(); });
}

std::shared_ptr<const tls::revocation_verdict> ocsp_thread::check(const peer_policy& policy,
                                                                  tls::peer_evidence peer) {
  constexpr std::size_t queued_checks_max = 4096;  // reached only if the disk blocks the thread
  auto verdict = std::make_shared<tls::revocation_verdict>();
  if (queued_checks_ >= queued_checks_max) {
    verdict->reason = "too many handshakes wait for an OCSP check";
    verdict->is_known = true;
    return verdict;
  }
  ++queued_checks_;
  post([this, one = std::make_shared<peer_check>(peer_check{policy, std::move(peer), verdict})] {
    --queued_checks_;
    peers_.advance(one);
  });
  return verdict;
}

void ocsp_thread::use(const std::vector<staple_plan>& plans,
                      const config::ocsp_cache_options& cache) {
  post([this, plans, cache] {
    cache_.use(cache, worker::read_clock());
    staples_.use(plans);
  });
}

reports ocsp_thread::take_reports() {
  const std::lock_guard guard(mutex_);
  if (offered_.empty()) return thread_.joinable() ? reports() : std::exchange(collected_, {});
  eventfd_t ignored = 0;
  eventfd_read(has_reports_.get(), &ignored);
  client_.wake();  // it may have collected more
  return std::exchange(offered_, {});
}

void ocsp_thread::stop() {
  if (!thread_.joinable()) return;
  post([this] { is_stopping_ = true; });
  thread_.join();
}

void ocsp_thread::post(std::function<void()> task) {
  const std::lock_guard guard(mutex_);
  tasks_.push_back(std::move(task));
  client_.wake();
}

void ocsp_thread::run() {
  pthread_setname_np(pthread_self(), "ocsp");
  while (!is_stopping_) {
    const instant now = worker::read_clock();
    const instant next = std::min(staples_.run(now), cache_.run(now));
    std::unique_lock guard(mutex_);
    if (offered_.empty() && !collected_.empty()) {
      offered_ = std::exchange(collected_, {});
      eventfd_write(has_reports_.get(), 1);
    }
    guard.unlock();
    client_.run(next);
    guard.lock();
    const std::vector<std::function<void()>> tasks = std::exchange(tasks_, {});
    guard.unlock();
    for (const auto& each : tasks) each();
  }
  cache_.save();
}

}  // namespace wirebird::agent::ocsp
