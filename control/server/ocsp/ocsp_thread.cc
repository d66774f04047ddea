#include "control/server/ocsp/ocsp_thread.hh"

namespace wirebird::agent::ocsp {

ocsp_thread::ocsp_thread(event_loop& main) {
  loop_.start_thread("ocsp", [this, &main] {
    loop_.wake_at(staples_.run(event_loop::now()));
    loop_.wake_at(cache_.run(event_loop::now()));
    const std::lock_guard guard(mutex_);
    if (!offered_.empty() || collected_.empty()) return;
    offered_ = std::exchange(collected_, {});
    main.wake();
  });
}

std::shared_ptr<const tls::revocation_verdict> ocsp_thread::check(const peer_policy& policy,
                                                                  tls::peer_evidence peer) {
  constexpr std::size_t queued_checks_max = 4096;  // reached only if the disk blocks the thread
  auto outcome = std::make_shared<tls::revocation_verdict>();
  if (queued_checks_ >= queued_checks_max) {
    outcome->reason = "too many handshakes wait for an OCSP check";
    outcome->is_known = true;
    return outcome;
  }
  ++queued_checks_;
  loop_.post(
      [this, one = std::make_shared<peer_check>(peer_check{policy, std::move(peer), outcome})] {
        --queued_checks_;
        peers_.advance(one);
      });
  return outcome;
}

void ocsp_thread::use(const std::vector<staple_plan>& plans,
                      const config::ocsp_cache_options& cache) {
  loop_.post([this, plans, cache] {
    cache_.use(cache, event_loop::now());
    staples_.use(plans);
  });
}

reports ocsp_thread::take_reports() {
  const std::lock_guard guard(mutex_);
  if (offered_.empty()) return loop_.has_thread() ? reports() : std::exchange(collected_, {});
  loop_.wake();  // it may have collected more
  return std::exchange(offered_, {});
}

void ocsp_thread::stop() {
  if (loop_.has_thread()) loop_.post([this] { cache_.save(); });
  loop_.stop_thread();
}

}  // namespace wirebird::agent::ocsp
