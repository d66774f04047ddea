#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/worker/limits.hh"
#include "dataplane/worker/worker.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

namespace wirebird::agent {

/// The option `prefault`: populates and locks the memory that workers would otherwise first touch
/// on the packet path. mlockall() cannot do that, because it would populate each whole arena.
/// The heaps stay populated for as long as this object lives.
class prefault {
 public:
  /// Call it before the server gives up a capability or creates a worker.
  static void prepare_process() noexcept;

  /// On the main thread, when the workers have their tables. The sizes are those for one worker.
  prefault(std::size_t arena_bytes, std::size_t heap_bytes);

  /// On the worker's thread: its arena, heap, stack and incoming lanes, on its NUMA node.
  void populate(const worker::worker&);
  /// After all workers: the tables that the main thread has allocated, and the program's code.
  void populate_shared();

  [[nodiscard]] std::string summary() const;
  /// returns: what the kernel has refused, or an empty text.
  [[nodiscard]] std::string warning() const;

 private:
  enum class pages : std::uint8_t { read_only, writable, huge };
  struct block_deleter {
    void operator()(void* memory) const noexcept { std::free(memory); }
  };
  /// From malloc(), which unlike `new` does not count against the memory budget.
  using block = std::unique_ptr<void, block_deleter>;

  void make_resident(byte_view, pages) noexcept;
  void populate_heap(block& last);
  void populate_stack() noexcept;

  std::size_t arena_bytes_;
  std::size_t heap_bytes_;
  byte_view main_heap_;
  std::array<block, worker::workers_max> last_blocks_;
  std::atomic<std::size_t> total_bytes_{0};
  std::atomic<int> lock_error_{0};
  std::atomic<bool> is_incomplete_{false};
};

}  // namespace wirebird::agent
