#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/buffer.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/ring_queue.hh"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::broker {

/// Records of one lane that are stored in the sender's memory while the lane's ring holds only
/// their address. They let a small ring carry a record of any length, and give a busy lane the
/// capacity of a large one. Used by the sending worker only.
class detached_records {
 public:
  [[nodiscard]] bool empty() const noexcept { return records_.empty(); }
  /// Memory held, in whole blocks.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

  /// returns: space for a record, or an empty span if the arena has no block of this size.
  [[nodiscard]] mutable_bytes add_in_arena(std::size_t size, arena& memory) {
    if (size > arena::block_bytes_max) return {};
    const auto block_size = static_cast<std::uint32_t>(size);
    buffer* const block = memory.take(block_size);
    if (block == nullptr) return {};
    records_.push_back({0, block->capacity, slice(*block, block->bytes, block_size), {}});
    bytes_ += block->capacity;
    return {block->bytes, size};
  }
  [[nodiscard]] mutable_bytes add_on_heap(std::size_t size) {
    records_.push_back({0, size, {}, std::vector<std::uint8_t>(size)});
    bytes_ += size;
    return records_.back().on_heap;
  }
  /// The address of the record that was added last ends at this position of the ring.
  void set_position(std::uint64_t position) noexcept { records_.back().position = position; }

  /// Frees the records that the receiver has acknowledged.
  void release(std::uint64_t consumed) noexcept {
    while (!records_.empty() && records_.front().position <= consumed) {
      bytes_ -= records_.front().bytes;
      records_.pop_front();
    }
  }

 private:
  struct record {
    std::uint64_t position = 0;
    std::size_t bytes = 0;
    slice in_arena;
    std::vector<std::uint8_t> on_heap;
  };

  ring_queue<record> records_;
  std::size_t bytes_ = 0;
};

}  // namespace wirebird::broker
