#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/worker/worker.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::agent {

/// The option `prefault`: populates and locks the memory that workers would otherwise first touch
/// on the packet path. mlockall() cannot do that, because it would populate each whole arena.
/// Each calling thread needs a heap of its own that keeps its pages.
class prefault {
 public:
  /// Call it before the server gives up a capability or creates a worker.
  static void prepare_process() noexcept;

  /// The sizes are those for one worker.
  prefault(std::size_t arena_bytes, std::size_t heap_bytes) noexcept
      : arena_bytes_(arena_bytes), heap_bytes_(heap_bytes) {}

  /// On the worker's thread and NUMA node: its heap, arena, stack and incoming lanes.
  void populate(const worker::worker&);
  /// After all workers: the tables that the main thread has allocated, and the program's code.
  void populate_shared();

  [[nodiscard]] std::string summary() const;
  /// returns: what the kernel has refused, or an empty text.
  [[nodiscard]] std::string warning() const;

 private:
  enum class pages : std::uint8_t { read_only, writable, huge };

  void make_resident(byte_view, pages) noexcept;
  void populate_heap();
  void populate_stack() noexcept;

  std::size_t arena_bytes_;
  std::size_t heap_bytes_;
  std::atomic<std::size_t> total_bytes_{0};
  std::atomic<int> lock_error_{0};
  std::atomic<bool> is_incomplete_{false};
};

}  // namespace wirebird::agent
