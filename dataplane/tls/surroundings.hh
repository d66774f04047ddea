#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/arena.hh"
#include "dataplane/base/heap.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/tls/counters.hh"

#include <cstddef>
#include <limits>
#include <string_view>

namespace wirebird::tls {

/// Hears why connections are closed, for the log.
class failure_sink {
 public:
  /// Called on the worker's thread; must not wait.
  virtual void on_tls_failure(const endpoint& remote, std::string_view why) noexcept = 0;

 protected:
  ~failure_sink() = default;
};

/// What the stages of one worker share.
struct surroundings {
  arena& memory;
  timer_wheel& timers;
  stream::scheduler& tasks;
  failure_sink& failures;
  std::size_t heap_bytes_max = std::numeric_limits<std::size_t>::max();  ///< of the process
  counters counts{};

  [[nodiscard]] bool is_heap_full() const noexcept {
    return committed_heap_bytes() > heap_bytes_max;
  }
};

}  // namespace wirebird::tls
