#include "dataplane/port/ethdev/overtaken_packets.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <utility>

#include <rte_cycles.h>
#include <rte_ethdev.h>

namespace wirebird::port {

std::uint16_t overtaken_packets::keep(std::span<rte_mbuf* const> offered,
                                      std::span<rte_mbuf* const> unsent) noexcept {
  WIREBIRD_ASSERT(empty() && unsent.size() < offered.size());
  const auto is_unsent = [&](const rte_mbuf* one) { return std::ranges::count(unsent, one) > 0; };
  std::size_t gone = offered.size();
  while (is_unsent(offered[gone - 1])) --gone;
  for (rte_mbuf* const one : offered.first(gone))
    if (is_unsent(one)) packets_[count_++] = one;
  attempts_ = 0;
  deadline_ = rte_get_timer_cycles() + rte_get_timer_hz() / 10;
  return static_cast<std::uint16_t>(gone);
}

bool overtaken_packets::send(std::uint16_t device, std::uint16_t queue, counters& counts) noexcept {
  WIREBIRD_ASSERT(!empty());
  constexpr std::uint32_t attempts_min = 16;  // a paused worker has not tried
  // The bond moves the unsent ones to the end, each member's in their order.
  const std::uint16_t sent = rte_eth_tx_burst(device, queue, packets_.data(), count_);
  std::shift_left(packets_.begin(), packets_.begin() + count_, sent);
  count_ = static_cast<std::uint16_t>(count_ - sent);
  if (sent == 0 && ++attempts_ >= attempts_min && rte_get_timer_cycles() > deadline_) {
    counts.send_refused.add(count_);
    drop();
  }
  return empty();
}

void overtaken_packets::drop() noexcept {
  rte_pktmbuf_free_bulk(packets_.data(), std::exchange(count_, 0));
}

}  // namespace wirebird::port
