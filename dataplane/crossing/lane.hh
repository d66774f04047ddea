#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/crossing/byte_ring.hh"
#include "dataplane/crossing/worker_set.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace wirebird::crossing {

/// Everything that one worker has to tell one other, in one first-in first-out order: what it
/// subscribes to and what it publishes.
class lane {
 public:
  /// `senders` belongs to the consumer and outlives the lane.
  lane(std::size_t bytes, unsigned producer, shared_worker_set& senders)
      : ring(bytes), senders_(senders), producer_(producer) {}

  /// Each entry is a record, followed by its stamp (lane_clock.hh).
  byte_ring ring;

  [[nodiscard]] static byte_view record_of(byte_view entry) noexcept {
    return entry.first(entry.size() - stamp_bytes);
  }
  [[nodiscard]] static std::uint64_t stamp_of(byte_view entry) noexcept {
    std::uint64_t stamp = 0;
    std::memcpy(&stamp, entry.last(stamp_bytes).data(), stamp_bytes);
    return stamp;
  }

  // Producer: the functions of byte_ring, for a record with a stamp.
  [[nodiscard]] std::size_t record_bytes_max() const noexcept {
    return ring.record_bytes_max() - stamp_bytes;
  }
  [[nodiscard]] mutable_bytes reserve(std::size_t size) noexcept {
    const mutable_bytes entry = ring.reserve(size + stamp_bytes);
    return reserved_ = entry.empty() ? entry : entry.first(size);
  }
  void shorten(std::size_t size) noexcept {
    ring.shorten(size + stamp_bytes);
    reserved_ = reserved_.first(size);
  }
  void commit() noexcept {
    std::uint8_t* const place = reserved_.data() + reserved_.size();
    std::memcpy(place, &unstamped_, sizeof unstamped_);
    unstamped_ = place;
    ring.commit();
  }

  /// Producer: stamps and hands over all complete records, and tells the consumer to look at this
  /// lane.
  void publish(std::uint64_t stamp) noexcept {
    while (std::uint8_t* const place = unstamped_) {
      std::memcpy(&unstamped_, place, sizeof unstamped_);
      std::memcpy(place, &stamp, stamp_bytes);
    }
    ring.publish();
    senders_.add(producer_);
  }

  /// Producer: has to be woken when the consumer gets on. Then looks at ring.consumed() once more.
  void wait_for_consumer() noexcept {
    producer_waits_.store(true, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_seq_cst);
  }
  /// Consumer, after its acknowledgement and a sequentially consistent fence.
  /// returns: whether the producer has to be woken now.
  [[nodiscard]] bool producer_waits() noexcept {
    return producer_waits_.load(std::memory_order_relaxed) &&
           producer_waits_.exchange(false, std::memory_order_acq_rel);
  }

  /// The consumer sets how far it is behind with this lane. Each step halves the part of the lane
  /// that busy publishers may fill, which bounds the work ahead of a quiet publisher's message.
  [[nodiscard]] unsigned congestion() const noexcept {
    return congestion_.load(std::memory_order_relaxed);
  }
  void set_congestion(unsigned steps) noexcept {
    congestion_.store(steps, std::memory_order_relaxed);
  }
  /// The consumer sets whether quiet clients wait behind this lane's records.
  [[nodiscard]] bool delays_quiet_clients() const noexcept {
    return delays_quiet_clients_.load(std::memory_order_relaxed);
  }
  void set_delays_quiet_clients(bool delays) noexcept {
    if (delays != delays_quiet_clients())
      delays_quiet_clients_.store(delays, std::memory_order_relaxed);
  }

 private:
  static constexpr std::size_t stamp_bytes = sizeof(std::uint64_t);

  alignas(cache_line_bytes) std::atomic<bool> producer_waits_{false};
  std::atomic<bool> delays_quiet_clients_{true};
  std::atomic<unsigned> congestion_{0};
  // Only the producer uses this cache line.
  alignas(cache_line_bytes) mutable_bytes reserved_;
  /// The place of the newest missing stamp. Each such place holds the address of the previous one.
  std::uint8_t* unstamped_ = nullptr;
  shared_worker_set& senders_;
  unsigned producer_;
};

}  // namespace wirebird::crossing
