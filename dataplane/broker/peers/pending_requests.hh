#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::broker {

/// Requests that only clients of other workers can answer. The requester gets a 503 when every
/// target of its request has reported that it has no responder; a target that has one reports
/// nothing. A request with several targets needs a number and a count, which are kept for the
/// newest `remembered` requests. One worker.
class pending_requests {
 public:
  /// What the report of one more target means.
  enum class outcome : std::uint8_t {
    open,       ///< another target may have a responder
    refused,    ///< that was the last target: the request has no responder
    forgotten,  ///< too many requests came since: not known
  };

  /// `targets`: 1 or more. returns: the number of the request, never 0.
  [[nodiscard]] std::uint64_t ask(std::size_t targets) {
    if (targets == 1) return to_one;
    if (entries_.empty()) entries_.resize(remembered);
    const std::uint64_t number = next_++;
    entries_[number % remembered] = {number, targets};
    return number;
  }
  /// One target has no responder. requires: a number that ask() returned.
  [[nodiscard]] outcome on_no_responders(std::uint64_t number) noexcept {
    if (number == to_one) return outcome::refused;
    entry& asked = entries_[number % remembered];
    if (asked.number != number) return outcome::forgotten;
    return --asked.targets == 0 ? outcome::refused : outcome::open;
  }

  /// 16 KiB per worker, touched with the first such request. An answer comes within a few
  /// iterations.
  static constexpr std::size_t remembered = 1024;

  /// The number of every request with a single target, for which nothing has to be remembered.
  static constexpr std::uint64_t to_one = 1;

 private:
  struct entry {
    std::uint64_t number = 0;
    std::uint64_t targets = 0;
  };
  std::vector<entry> entries_;
  std::uint64_t next_ = to_one + 1;
};

}  // namespace wirebird::broker
