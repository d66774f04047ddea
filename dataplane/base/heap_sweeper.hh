#pragma once

#include <chrono>
#include <cstddef>
#include <span>

namespace wirebird {

/// Returns the free pages of one thread's heap to the kernel, in steps of some microseconds.
///
/// malloc_trim() does the same in one call, but it holds the lock of each thread's heap for about
/// 0.1 s per 300 MiB, and a worker that allocates meanwhile stops for that long. A sweep allocates
/// the free memory first, so it can discard the pages without that lock. It begins with large
/// blocks, halves their size whenever the allocator has to ask the kernel for more, and finally
/// frees all blocks. Each block keeps its first page, where the allocator has its header.
class heap_sweeper {
 public:
  static constexpr std::size_t step_bytes_max = std::size_t{128} << 10U;
  /// A thread that has other work pauses for this time after each step.
  static constexpr auto step_interval = std::chrono::milliseconds(1);

  heap_sweeper() noexcept = default;
  heap_sweeper(const heap_sweeper&) = delete;
  heap_sweeper& operator=(const heap_sweeper&) = delete;
  ~heap_sweeper();

  /// Makes every sweeper of the process begin a sweep at its next step. Any thread.
  /// `quota_bytes`: the most that a sweep allocates. Without this limit, a sweep would never end
  /// while its thread frees a new block between any two steps.
  static void request(std::size_t quota_bytes) noexcept;

  /// Takes one step, on the thread whose heap is to be swept.
  /// returns: true if no further step is due.
  [[nodiscard]] bool sweep_some() noexcept;

 private:
  /// The start of an allocated block.
  struct block {
    block* next;
  };

  void allocate_block() noexcept;
  void discard_pages() noexcept;
  void free_block() noexcept;

  unsigned requests_seen_ = 0;
  std::size_t block_bytes_ = 0;  ///< the size to allocate next; 0 when no size is left
  std::size_t quota_bytes_ = 0;  ///< what this sweep may still allocate
  block* blocks_ = nullptr;
  std::span<std::byte> pages_;  ///< of the newest block, and not yet discarded
};

}  // namespace wirebird
