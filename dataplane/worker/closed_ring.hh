#pragma once

#include "protocol/plane/memory_layout.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace wirebird::worker {

/// The rows of closed connections in the memory that wirebird-control reads. All workers write to
/// this one ring, so its size does not depend on their number. No thread waits for another.
///
/// Readers see one ring for each worker, with the count `closed_total` in that worker's record.
/// Successive rows go to these shares in turn, whichever worker has closed the connection.
class closed_ring {
 public:
  struct memory {
    std::uint8_t* rows;
    std::size_t rows_per_share;  ///< at least 1
    std::uint8_t* worker_records;
    std::size_t worker_record_stride;
    std::size_t workers;
  };

  explicit closed_ring(const memory& where) noexcept : memory_(where) {}

  /// Replaces the oldest row. Any worker's thread. returns: the number of the row, from 0 on.
  std::uint64_t add(const protocol::plane::connection_row&) noexcept;
  [[nodiscard]] std::size_t capacity() const noexcept {
    return memory_.rows_per_share * memory_.workers;
  }

 private:
  memory memory_;
  std::atomic<std::uint64_t> next_number_{0};
};

}  // namespace wirebird::worker
