#pragma once

#include "dataplane/broker/api/reply_store.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// Requests that only clients of other workers can answer. The requester gets a 503 when every
/// target of its request has reported that it has no responder; a target that has one reports
/// nothing. The number of a request includes the count of its targets, so nothing has to be
/// remembered before the first report. One worker.
class pending_requests {
 public:
  /// `targets`: 1 or more. returns: the number of the request, never 0.
  [[nodiscard]] std::uint64_t ask(std::size_t targets) noexcept {
    return targets == 1 ? to_one : ++asked_ << target_bits | std::min(targets, targets_max);
  }
  /// One target has no responder. returns: whether that was the last one.
  /// requires: a number that ask() returned.
  [[nodiscard]] static bool on_no_responders(std::uint64_t number, reply_store&,
                                             accounts::account_record* requester, instant now);

  /// The number of every request with a single target.
  static constexpr std::uint64_t to_one = 1;

 private:
  static constexpr unsigned target_bits = 28;
  static constexpr std::size_t targets_max = (std::size_t{1} << target_bits) - 1;

  std::uint64_t asked_ = 0;
};

}  // namespace wirebird::broker
