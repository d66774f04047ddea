#pragma once

#include "dataplane/broker/types/subscription_totals.hh"

#include <cstddef>

namespace wirebird::broker {

/// The heap memory that a subscribing client has to leave free for the interest of other servers.
///
/// A peer cannot refuse a subscription to its owner, so a leak has to be stopped at its source,
/// before equal peers run out of memory. Several accounts have shares for that. With one account,
/// the replicas of a leaking program could otherwise take nearly all of the heap together.
///
/// One worker. Invariant: the totals lack less than `step_bytes` of each of this worker's sums.
class link_reserve {
 public:
  /// `totals` outlive this.
  explicit link_reserve(subscription_totals& totals) noexcept : totals_(totals) {}

  /// `held_change`: of what one client holds, modulo 2^64. `subject_bytes`: this worker's part of
  /// subscription_totals::subject_bytes.
  void on_change(std::size_t held_change, std::size_t subject_bytes) noexcept {
    held_bytes_ += held_change;
    publish(held_bytes_, published_held_bytes_, totals_.held_bytes);
    publish(subject_bytes, published_subject_bytes_, totals_.subject_bytes);
  }
  /// returns: the reserve for a client that holds so many bytes, on a server with links and a
  /// single account whose committed heap is `used_bytes`.
  [[nodiscard]] std::size_t bytes_beside(std::size_t held_bytes,
                                         std::size_t used_bytes) const noexcept;

 private:
  /// The sums are shared between cores, so they change only in steps.
  static constexpr std::size_t step_bytes = std::size_t{8} * 1024;

  static void publish(std::size_t bytes, std::size_t& published,
                      std::atomic<std::size_t>& total) noexcept {
    if (bytes < published + step_bytes && published < bytes + step_bytes) return;
    // The unsigned difference wraps, so it also lowers the sum.
    total.fetch_add(bytes - published, std::memory_order_relaxed);
    published = bytes;
  }

  subscription_totals& totals_;
  std::size_t held_bytes_ = 0;
  std::size_t published_held_bytes_ = 0;
  std::size_t published_subject_bytes_ = 0;
};

}  // namespace wirebird::broker
