#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/counter_visitor.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/proxy/counters.hh"
#include "dataplane/proxy/trusted_senders.hh"
#include "dataplane/worker/listeners.hh"

#include <utility>
#include <vector>

namespace wirebird::worker {

/// Which listeners read PROXY headers, and from which senders.
struct proxy_options {
  std::vector<listener_kind> listeners;
  proxy::trusted_senders trusted;
};

/// The PROXY protocol on the listeners of one worker. On the worker's thread once it runs.
class proxy_stages {
 public:
  /// The references outlive this object.
  proxy_stages(proxy_options options, arena& memory, timer_wheel& timers,
               stream::refusal_sink& refusals) noexcept
      : options_(std::move(options)), memory_(memory), timers_(timers), refusals_(refusals) {}

  /// Makes the stage of this kind, which `listeners` then owns, if the options ask for one. At
  /// start, after all other stages: the header precedes TLS.
  void put_in_front(listener_set& listeners, listener_kind);
  /// Shows the sums over all listeners; nothing if no listener reads headers.
  void show_counters(counter_visitor&) const;

 private:
  proxy_options options_;
  arena& memory_;
  timer_wheel& timers_;
  stream::refusal_sink& refusals_;
  proxy::counters counts_;
};

}  // namespace wirebird::worker
