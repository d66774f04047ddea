#pragma once

#include "dataplane/base/buffer.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <thread>
#include <vector>

#include <rte_mbuf.h>

namespace wirebird::port {

/// The references to arena blocks that one transmit queue holds for the NIC. A reference ends only
/// when the driver frees its mbuf, so a block that the NIC may still read is not reused, whatever
/// becomes of its connection. Until then the block counts as used in the arena, and so against the
/// broker's budgets; the mapped range bounds the total. It must outlive the driver's queue.
///
/// It belongs to the worker's thread, but a driver may free mbufs on any thread: bnxt empties its
/// rings on DPDK's interrupt thread when it recovers from a reset.
class lent_blocks final : private buffer_home {
 public:
  /// `mapped`: the memory that the NIC can read at its virtual address.
  /// `clearing_home`: the home of all blocks if another core reads them instead; else null. This
  /// object must then outlive the blocks.
  explicit lent_blocks(byte_view mapped, buffer_home* clearing_home = nullptr);
  lent_blocks(const lent_blocks&) = delete;
  lent_blocks& operator=(const lent_blocks&) = delete;
  ~lent_blocks() = default;

  [[nodiscard]] bool can_lend(const slice& piece) const noexcept {
    const std::uintptr_t offset = reinterpret_cast<std::uintptr_t>(piece.data()) -
                                  reinterpret_cast<std::uintptr_t>(mapped_.data());
    return offset < mapped_.size() && free_ != nullptr;
  }
  /// Makes `piece` the data of a fresh mbuf. requires: can_lend(); at most 65,535 bytes.
  void lend(slice piece, rte_mbuf& carrier) noexcept;
  [[nodiscard]] bool has_loans() const noexcept { return outstanding_ > 0; }
  /// Ends the loans whose mbufs were freed on another thread.
  void collect_deferred() noexcept;
  /// Drops all references, for an arena that ends before the device. requires: nothing is written
  /// to the arena any more.
  void release_all() noexcept;
  /// returns: the lent bytes, without those of `count` loans of the mean size.
  [[nodiscard]] std::size_t bytes_beyond(std::size_t count) const noexcept {
    return outstanding_ > count ? outstanding_bytes_ / outstanding_ * (outstanding_ - count) : 0;
  }

 private:
  struct loan {
    rte_mbuf_ext_shared_info shared{};
    slice piece;
    lent_blocks* lender = nullptr;
    std::thread::id thread;     ///< that lent the piece, and alone may release it
    loan* next_free = nullptr;  ///< in free_ or in deferred_
  };
  static void on_freed(void* address, void* opaque) noexcept;
  void end_loan(loan&) noexcept;
  void recycle(buffer&) noexcept override;

  byte_view mapped_;
  buffer_home* clearing_home_;
  std::vector<loan> loans_;
  loan* free_ = nullptr;
  std::atomic<loan*> deferred_{nullptr};
  std::size_t outstanding_bytes_ = 0;
  std::size_t outstanding_ = 0;
};

}  // namespace wirebird::port
