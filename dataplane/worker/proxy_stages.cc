#include "dataplane/worker/proxy_stages.hh"

#include "dataplane/proxy/proxy_acceptor.hh"

#include <algorithm>
#include <memory>

namespace wirebird::worker {

void proxy_stages::put_in_front(listener_set& listeners, listener_kind kind) {
  if (std::ranges::count(options_.listeners, kind) == 0) return;
  listeners.put_in_front(
      kind, std::make_unique<proxy::proxy_acceptor>(listeners.of(kind), timers_, memory_, refusals_,
                                                    options_.trusted, counts_));
}

void proxy_stages::show_counters(counter_visitor& visitor) const {
  if (!options_.listeners.empty()) visitor.visit("proxy", counts_);
}

}  // namespace wirebird::worker
