#include "dataplane/base/heap_sweeper.hh"

#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird {
namespace {

/// Large blocks leave whole huge pages free, which khugepaged would otherwise fill again.
constexpr std::size_t block_bytes_max = std::size_t{16} << 20U;

std::atomic<unsigned> requests{0};
std::atomic<std::size_t> requested_quota_bytes{0};

std::size_t page_bytes() noexcept {
  return static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

/// returns: the size of all writable private mappings of the process, or 0 if it is unknown.
std::size_t mapped_bytes() noexcept {
  constexpr int data_field = 6;
  const owned_descriptor file(open("/proc/self/statm", O_RDONLY | O_CLOEXEC));
  std::array<char, 160> text{};
  if (!file || read(file.get(), text.data(), text.size() - 1) <= 0) return 0;
  char* rest = text.data();
  std::size_t pages = 0;
  for (int field = 0; field < data_field; ++field) pages = std::strtoul(rest, &rest, 10);
  return pages * page_bytes();
}

/// After free() of a large mapping, glibc would serve all requests up to that size from the heap.
void shrink_and_free(void* memory) noexcept {
  // A smaller block would stay in the thread's cache, and keep the heap from shrinking.
  constexpr std::size_t uncached_bytes = 2048;
  void* volatile const shrunk = std::realloc(memory, uncached_bytes);
  std::free(shrunk != nullptr ? shrunk : memory);
}

}  // namespace

heap_sweeper::~heap_sweeper() {
  while (blocks_ != nullptr) free_block();
}

void heap_sweeper::request(std::size_t quota_bytes) noexcept {
  requested_quota_bytes.store(quota_bytes, std::memory_order_relaxed);
  requests.fetch_add(1, std::memory_order_release);
}

bool heap_sweeper::sweep_some() noexcept {
  if (block_bytes_ > 0) {
    if (pages_.empty()) allocate_block();
    discard_pages();
  } else if (blocks_ != nullptr) {
    constexpr int frees_max = 16;
    for (int frees = 0; frees < frees_max && blocks_ != nullptr; ++frees) free_block();
  } else {
    const unsigned now_seen = requests.load(std::memory_order_acquire);
    if (std::exchange(requests_seen_, now_seen) == now_seen) return true;
    block_bytes_ = block_bytes_max;
    quota_bytes_ = requested_quota_bytes.load(std::memory_order_relaxed);
  }
  return false;
}

// If another thread maps memory at the same moment, the size is halved too early. That costs only
// further steps, or at the last size some of the smallest gaps.
void heap_sweeper::allocate_block() noexcept {
  const std::size_t page = page_bytes();
  const std::size_t mapped_before = mapped_bytes();
  void* const memory = block_bytes_ <= quota_bytes_ ? std::malloc(block_bytes_) : nullptr;
  const std::size_t mapped_after = mapped_bytes();
  if (memory == nullptr || mapped_after == 0 || mapped_after > mapped_before) {
    if (memory != nullptr) shrink_and_free(memory);
    // A block of two pages is the smallest that is certain to contain a whole page.
    block_bytes_ = block_bytes_ > 2 * page ? block_bytes_ / 2 : 0;
    return;
  }
  quota_bytes_ -= block_bytes_;
  blocks_ = new (memory) block{blocks_};
  const auto address = reinterpret_cast<std::uintptr_t>(memory);
  const std::size_t first = (address + sizeof(block) + page - 1) / page * page - address;
  pages_ = {static_cast<std::byte*>(memory) + first, (block_bytes_ - first) / page * page};
}

void heap_sweeper::discard_pages() noexcept {
  if (pages_.empty()) return;
  const std::size_t bytes = std::min(pages_.size(), step_bytes_max);
  // This fails for memory that an operator has locked, which then stays.
  madvise(pages_.data(), bytes, MADV_DONTNEED);
  pages_ = pages_.subspan(bytes);
}

void heap_sweeper::free_block() noexcept {
  shrink_and_free(std::exchange(blocks_, blocks_->next));
}

}  // namespace wirebird
