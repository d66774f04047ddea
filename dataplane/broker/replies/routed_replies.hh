#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/api/reply_store.hh"
#include "dataplane/broker/subjects/recent_interest.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

struct account_state;

/// A subscriber gets a request from another cluster without the prefix `_GR_.CLUSTER.SERVER.` of
/// its reply subject. This remembers the prefix, so that the subscriber's response gets it back,
/// until the interest in the bare subject has had time to arrive. One worker.
class routed_replies {
 public:
  explicit routed_replies(reply_store& store) noexcept : store_(store) {}

  /// `reply`: with its prefix. `connection`: the id of the subscriber.
  void remember(const account_state&, std::uint64_t connection, std::string_view reply,
                instant now);
  /// returns: the subject with its prefix, valid until the store changes; empty if none is known.
  [[nodiscard]] std::string_view find(std::uint64_t connection, std::string_view subject,
                                      instant now);
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }

 private:
  reply_store& store_;
  std::size_t count_ = 0;
};

}  // namespace wirebird::broker
