#pragma once

#include "dataplane/base/cache_line.hh"

#include <array>
#include <atomic>
#include <cstdint>

namespace wirebird::crossing {

/// The logical clock that orders the records of all lanes of a server. README.md has the proof,
/// which needs every access here to be sequentially consistent. Any worker.
class lane_clock {
 public:
  /// returns: a stamp that is greater than that of every record that has been released.
  [[nodiscard]] std::uint64_t now() const noexcept { return now_.value.load(); }

  /// Releases the records that this worker has published, on all its lanes at once.
  void release(unsigned worker) noexcept {
    released_[worker].value.store(now_.value.fetch_add(1) + 1);
  }
  /// returns: the stamp below which the records of this worker are released.
  [[nodiscard]] std::uint64_t released(unsigned worker) const noexcept {
    return released_[worker].value.load();
  }
  [[gnu::always_inline]] void prefetch_released(unsigned worker) const noexcept {
    __builtin_prefetch(&released_[worker]);
  }

 private:
  struct alignas(cache_line_bytes) shared_stamp {
    std::atomic<std::uint64_t> value{0};
  };

  shared_stamp now_;
  std::array<shared_stamp, 64> released_;
};

}  // namespace wirebird::crossing
