#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/heap.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/replies/budgeted_replies.hh"

namespace wirebird::broker {

/// The reply_store of one worker, on a server with several accounts.
struct reply_worker {
  explicit reply_worker(unsigned number = 0)
      : store(make_reply_store(
            {heap_bytes_max, counts, timers, [] { return true; }, {1, 2}, number})) {}

  /// Runs the timers until none is due.
  void advance(duration time) {
    now += time;
    do timers.advance(now);
    while (timers.next_deadline() <= now);
  }

  std::size_t heap_bytes_max = SIZE_MAX;
  counters counts;
  instant now = instant{} + std::chrono::hours(1);
  timer_wheel timers{now};
  std::unique_ptr<reply_store> store;
};

}  // namespace wirebird::broker
