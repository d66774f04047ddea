#include "dataplane/worker/closed_ring.hh"

namespace wirebird::worker {

namespace {

std::atomic_ref<std::uint64_t> shared_word(std::uint8_t* at) noexcept {
  return std::atomic_ref(*reinterpret_cast<std::uint64_t*>(at));
}

/// As plane::write_locked(), but for several writers. returns: false if another one has the row.
bool try_write_row(std::uint8_t* record, const protocol::plane::connection_row& row) noexcept {
  const std::uint64_t before = shared_word(record).fetch_or(1, std::memory_order_acquire);
  if (before % 2 != 0) return false;
  std::atomic_thread_fence(std::memory_order_release);
  protocol::plane::store_words(record + protocol::plane::sequence_bytes, &row, sizeof row);
  protocol::plane::store_word(record, before + 2);
  return true;
}

void raise_shared_word(std::uint8_t* at, std::uint64_t value) noexcept {
  std::uint64_t seen = shared_word(at).load(std::memory_order_relaxed);
  while (seen < value && !shared_word(at).compare_exchange_weak(seen, value)) {
  }
}

}  // namespace

std::uint64_t closed_ring::add(const protocol::plane::connection_row& row) noexcept {
  // A row is busy only if its writer has paused for a whole round of the ring. Each of the other
  // workers holds one row at most, so a free one follows soon.
  for (;;) {
    const std::uint64_t number = next_number_.fetch_add(1, std::memory_order_relaxed);
    const std::size_t share = number % memory_.workers;
    const std::uint64_t position = number / memory_.workers;
    const std::size_t index = share * memory_.rows_per_share + position % memory_.rows_per_share;
    if (!try_write_row(memory_.rows + index * protocol::plane::row_stride, row)) continue;
    raise_shared_word(memory_.worker_records + share * memory_.worker_record_stride +
                          offsetof(protocol::plane::worker_record, closed_total),
                      position + 1);
    return number;
  }
}

}  // namespace wirebird::worker
