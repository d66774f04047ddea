#include "dataplane/base/heap.hh"

#include <algorithm>
#include <atomic>

namespace {

std::atomic<std::size_t> reclaimable_total{0};

}  // namespace

std::size_t wirebird::reclaimable_heap_bytes() noexcept {
  return reclaimable_total.load(std::memory_order_relaxed);
}

void wirebird::add_reclaimable_heap_bytes(std::size_t bytes) noexcept {
  reclaimable_total.fetch_add(bytes, std::memory_order_relaxed);
}

std::size_t wirebird::committed_heap_bytes() noexcept {
  const std::size_t all = heap_bytes();
  return all - std::min(all, reclaimable_heap_bytes());
}

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define WIREBIRD_SANITIZER_COUNTS 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define WIREBIRD_SANITIZER_COUNTS 1
#endif
#endif

#if defined(WIREBIRD_SANITIZER_COUNTS)

// Of sanitizer/allocator_interface.h, which GCC does not install.
extern "C" std::size_t __sanitizer_get_current_allocated_bytes();

std::size_t wirebird::heap_bytes() noexcept {
  return __sanitizer_get_current_allocated_bytes();
}

std::size_t wirebird::take_heap_peak() noexcept {
  return heap_bytes();
}

#else

#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

#include <malloc.h>

namespace {

constexpr auto step = static_cast<std::int64_t>(wirebird::heap_step_bytes);
/// What the allocator writes in front of every block.
constexpr std::int64_t head_bytes = sizeof(std::size_t);

std::atomic<std::int64_t> told{0};
std::atomic<std::int64_t> peak{0};

/// Not inlined, so that the usual path of `new` stays short.
[[gnu::noinline]] void add_to_total(std::int64_t change) noexcept {
  const std::int64_t total = told.fetch_add(change, std::memory_order_relaxed) + change;
  std::int64_t seen = peak.load(std::memory_order_relaxed);
  while (seen < total && !peak.compare_exchange_weak(seen, total, std::memory_order_relaxed))
    continue;
}

/// What a thread has taken and given back since it last told; it tells the rest at its end.
struct thread_account {
  std::int64_t untold = 0;
  unsigned surplus_frees = 0;  ///< beyond its allocations, since sort_freed_blocks()
  bool has_ended = false;

  constexpr thread_account() noexcept = default;
  ~thread_account() {
    has_ended = true;
    tell();
  }
  void tell() noexcept { add_to_total(std::exchange(untold, 0)); }
};
thread_local thread_account own;

std::int64_t bytes_of(void* block) noexcept {
  return static_cast<std::int64_t>(malloc_usable_size(block)) + head_bytes;
}

void note(std::int64_t change) noexcept {
  own.untold += change;
  // What is given back by destructors that run later is told at once.
  if (own.untold >= step || own.untold <= -step || own.has_ended) own.tell();
}

/// glibc sorts freed blocks into its bins at the next allocation that its caches cannot serve, up
/// to 10,000 at once. While a million subjects end, that stops a worker for a millisecond again and
/// again. So such an allocation follows every few frees.
void sort_freed_blocks() noexcept {
  constexpr unsigned unsorted_max = 32;
  constexpr std::size_t uncached_bytes = 1064;
  if (++own.surplus_frees < unsorted_max) return;
  own.surplus_frees = 0;
  void* volatile const block = std::malloc(uncached_bytes);
  std::free(block);
}

}  // namespace

std::size_t wirebird::heap_bytes() noexcept {
  return static_cast<std::size_t>(std::max<std::int64_t>(0, told.load(std::memory_order_relaxed)));
}

std::size_t wirebird::take_heap_peak() noexcept {
  const std::int64_t present = told.load(std::memory_order_relaxed);
  const std::int64_t highest = peak.exchange(present, std::memory_order_relaxed);
  return static_cast<std::size_t>(std::max<std::int64_t>({0, present, highest}));
}

// The standard library's other forms call these two ([new.delete.single], [new.delete.array]), but
// those with an alignment, which are not counted on either side.
void* operator new(std::size_t size) {
  for (;;) {
    if (void* const block = std::malloc(std::max<std::size_t>(size, 1))) {
      note(bytes_of(block));
      if (own.surplus_frees > 0) --own.surplus_frees;
      return block;
    }
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
}

void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  note(-bytes_of(block));
  std::free(block);
  sort_freed_blocks();
}

void operator delete(void* block, std::size_t) noexcept {
  operator delete(block);
}

#endif
