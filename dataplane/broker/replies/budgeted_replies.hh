#pragma once

#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/reply_store.hh"

#include <functional>

namespace wirebird::broker {

struct reply_store_collaborators {
  const std::size_t& heap_bytes_max;
  counters& counts;
  timer_wheel& timers;
  std::function<bool()> has_several_accounts;
  siphash_key secret{};
  unsigned worker = 0;
};

/// The records of the accounts have to outlive the result.
[[nodiscard]] std::unique_ptr<reply_store> make_reply_store(reply_store_collaborators);

}  // namespace wirebird::broker
