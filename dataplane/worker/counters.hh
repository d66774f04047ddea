#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::worker {

/// What a worker has found out about its own load. Raised by the worker, read by any thread.
struct counters {
  counter route_saturations;  ///< periods of 2 s in which routes saturated the worker

  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("route_saturations", route_saturations);
  }
};

}  // namespace wirebird::worker
