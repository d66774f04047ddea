#include "dataplane/port/ethdev/lent_blocks.hh"

#include "dataplane/base/check.hh"

#include <cstring>
#include <utility>

namespace wirebird::port {

namespace {

/// One for each descriptor of a transmit ring and of a burst. Without a free one, payload is
/// copied.
constexpr std::size_t loans_max = 2048;

}  // namespace

lent_blocks::lent_blocks(byte_view mapped, buffer_home* clearing_home)
    : mapped_(mapped), clearing_home_(clearing_home), loans_(loans_max) {
  for (loan& each : loans_) {
    each.shared.free_cb = on_freed;
    each.shared.fcb_opaque = &each;
    each.lender = this;
    each.next_free = std::exchange(free_, &each);
  }
}

void lent_blocks::lend(slice piece, rte_mbuf& carrier) noexcept {
  WIREBIRD_ASSERT(free_ != nullptr);
  WIREBIRD_ASSERT(piece.size() <= UINT16_MAX);
  loan& taken = *std::exchange(free_, free_->next_free);
  ++outstanding_;
  outstanding_bytes_ += piece.size();
  auto* const bytes = const_cast<std::uint8_t*>(piece.data());
  const auto size = static_cast<std::uint16_t>(piece.size());
  if (clearing_home_ != nullptr && size >= piece.footprint() / 4)
    const_cast<buffer*>(piece.owner())->home = this;
  taken.piece = std::move(piece);
  taken.thread = std::this_thread::get_id();
  rte_mbuf_ext_refcnt_set(&taken.shared, 1);
  rte_pktmbuf_attach_extbuf(&carrier, bytes, reinterpret_cast<rte_iova_t>(bytes), size,
                            &taken.shared);
  carrier.data_len = size;
}

/// The block is in the other core's cache, so the next writer would wait for each line. One long
/// memset takes whole lines without reading them: on AMD EPYC, 48 instead of 140 ns for a KiB.
void lent_blocks::recycle(buffer& block) noexcept {
  std::memset(block.bytes, 0, block.capacity);
  clearing_home_->recycle(block);
}

void lent_blocks::on_freed(void*, void* opaque) noexcept {
  loan& ended = *static_cast<loan*>(opaque);
  if (ended.thread == std::this_thread::get_id()) return ended.lender->end_loan(ended);
  std::atomic<loan*>& deferred = ended.lender->deferred_;
  loan* first = deferred.load(std::memory_order_relaxed);
  do {
    ended.next_free = first;
  } while (!deferred.compare_exchange_weak(first, &ended, std::memory_order_release,
                                           std::memory_order_relaxed));
}

void lent_blocks::end_loan(loan& ended) noexcept {
  outstanding_bytes_ -= ended.piece.size();
  ended.piece = slice();
  ended.next_free = std::exchange(free_, &ended);
  --outstanding_;
}

void lent_blocks::collect_deferred() noexcept {
  if (deferred_.load(std::memory_order_relaxed) == nullptr) return;
  for (loan* next = deferred_.exchange(nullptr, std::memory_order_acquire); next != nullptr;)
    end_loan(*std::exchange(next, next->next_free));
}

void lent_blocks::release_all() noexcept {
  if (!std::exchange(mapped_, {}).empty())
    for (loan& each : loans_) each.piece = slice();
}

}  // namespace wirebird::port
