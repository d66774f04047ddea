#include "dataplane/port/ethdev/ethdev_queue.hh"

#include "dataplane/base/check.hh"
#include "dataplane/port/ethdev/lent_blocks.hh"
#include "dataplane/port/ethdev/tso_chain.hh"
#include "dataplane/port/mbuf_layout.hh"
#include "dataplane/port/offload/segmenter.hh"
#include "dataplane/port/offload/vlan_tag.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include <rte_cycles.h>
#include <rte_ethdev.h>

namespace wirebird::port {

namespace {

/// A queue that sends nothing still calls the driver's transmit function after so many polls: some
/// drivers free sent mbufs only there, and a bond sends its LACP frames there.
constexpr std::uint32_t polls_per_empty_burst = 64;
/// Lent blocks are reclaimed after so many bytes, while they are still in the cache.
constexpr std::uint32_t reclaim_bytes = 128 * 1024;
/// mlx5 reports completions only after so many descriptors, and other NICs gather their reports.
constexpr std::size_t unreported_buffers = 32;
/// A burst ends when it has so many mbufs, so that the NIC can start.
constexpr std::size_t burst_buffers_max = 128;

/// Attempts before a packet is given up. A chain no longer than any accepted one must also have
/// waited for a tenth of a second.
constexpr std::uint32_t stalls_min = 16;
constexpr std::uint64_t stall_timeouts_per_second = 10;
/// A ring that is nearly full also rejects a chain and accepts its segments. Only after so many
/// such chains in a row has it accepted more descriptors than the longest one needs.
constexpr std::uint16_t suspects_min = 64;
/// Refusals never lower the limit below this; such packets are segmented in software.
constexpr std::uint16_t lowered_buffers_min = 8;

/// Drivers report "good" when no error bit is set, also for headers that the NIC did not parse, so
/// their verdict counts for plain headers only. "None" says that the sender is on this machine and
/// never computed the checksum.
frame_marks checksum_marks(std::uint64_t flags, byte_view frame) noexcept {
  const std::uint64_t ip = flags & RTE_MBUF_F_RX_IP_CKSUM_MASK;
  const std::uint64_t l4 = flags & RTE_MBUF_F_RX_L4_CKSUM_MASK;
  frame_marks marks;
  if (l4 != RTE_MBUF_F_RX_L4_CKSUM_NONE && plain_tcp_at(frame) == 0 &&
      plain_tcp_at(frame.subspan(vlan_tag::bytes_in(frame))) == 0)
    return marks;
  marks.checksum_wrong = ip == RTE_MBUF_F_RX_IP_CKSUM_BAD || l4 == RTE_MBUF_F_RX_L4_CKSUM_BAD;
  marks.checksums_verified =
      (l4 == RTE_MBUF_F_RX_L4_CKSUM_GOOD || l4 == RTE_MBUF_F_RX_L4_CKSUM_NONE) &&
      (ip == RTE_MBUF_F_RX_IP_CKSUM_GOOD || has_good_ip_header(frame));
  return marks;
}

/// The buffers are not in our cache, and the hardware does not prefetch from one to the next.
/// requires: `skipped` lies in the first buffer; the chain has enough bytes.
void copy_from_chain(const rte_mbuf& first, std::uint32_t skipped, mutable_bytes into) noexcept {
  for (const rte_mbuf* part = &first; part != nullptr && !into.empty(); part = part->next) {
    if (const rte_mbuf* const next = part->next)
      for (std::uint32_t at = 0; at < std::min<std::uint32_t>(next->data_len, frame_data_bytes);
           at += RTE_CACHE_LINE_MIN_SIZE)
        __builtin_prefetch(rte_pktmbuf_mtod_offset(next, const char*, at));
    const std::size_t count = std::min<std::size_t>(part->data_len - skipped, into.size());
    std::memcpy(into.data(), rte_pktmbuf_mtod_offset(part, const char*, skipped), count);
    into = into.subspan(count);
    skipped = 0;
  }
}

}  // namespace

void ethdev_queue::use_pool(frame_pool_dpdk& pool) noexcept {
  if (frame one = pool.take()) placeholder_ = &mbuf_behind(one);
  pool.flush_cache();
}

void ethdev_queue::use_arena(arena& memory, byte_view mapped) {
  memory_ = &memory;
  if (!mapped.empty())
    loans_ = std::make_shared<lent_blocks>(mapped, place_.is_read_by_core ? &memory : nullptr);
}

int ethdev_queue::use_interrupt(std::mutex& mask) {
  interrupt_ = std::make_shared<receive_interrupt>(place_.device, place_.index, mask);
  place_.descriptor = interrupt_->descriptor();
  return interrupt_->open();
}

void ethdev_queue::release_lent_blocks() noexcept {
  overtaken_.drop();
  if (loans_ != nullptr) loans_->release_all();
}

inline frame ethdev_queue::frame_of(rte_mbuf& packet) const noexcept {
  frame_buffer& head = head_of(packet);
  head.references = 1;
  head.offset = packet.data_off;
  head.length = packet.data_len;
  frame one(head);
  constexpr std::uint64_t verdicts =
      RTE_MBUF_F_RX_IP_CKSUM_MASK | RTE_MBUF_F_RX_L4_CKSUM_MASK | RTE_MBUF_F_RX_VLAN_STRIPPED;
  constexpr std::uint64_t usual = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
  head.marks = {};
  if (place_.verifies_checksums) {
    if ((packet.ol_flags & verdicts) == usual && plain_tcp_at(one.bytes()) != 0) [[likely]] {
      head.marks.checksums_verified = true;
      return one;
    }
    head.marks = checksum_marks(packet.ol_flags, one.bytes());
  }
  if ((packet.ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0)
    head.marks.stripped_vlan = packet.vlan_tci & 0x0fffU;
  return one;
}

/// A chain is a jumbo frame (e1000 fills only a power of two of each buffer) or an LRO packet.
/// returns: nothing if it is dropped.
frame ethdev_queue::frame_of_chain(rte_mbuf& packet, counters& counts) const noexcept {
  if (rte_pktmbuf_linearize(&packet) == 0) return frame_of(packet);
  frame one = frame_of(packet);
  const mutable_bytes untagged = one.writable().subspan(vlan_tag::bytes_in(one.bytes()));
  const auto tag_bytes = static_cast<std::uint32_t>(one.size() - untagged.size());
  const auto layout = place_.limits.lro && one.marks().checksums_verified
                          ? tcp_layout_of(untagged, packet.pkt_len - tag_bytes)
                          : std::nullopt;
  const std::uint32_t size = layout ? layout->payload_bytes : 0;
  const std::uint32_t headers = layout ? tag_bytes + layout->payload_at : 0;
  buffer* const block = size > 0 && memory_ != nullptr ? memory_->take(size) : nullptr;
  if (block != nullptr) copy_from_chain(packet, headers, {block->bytes, size});
  rte_pktmbuf_free(std::exchange(packet.next, nullptr));
  packet.nb_segs = 1;
  if (size == 0) {
    counts.received_too_long.add();
    return {};
  }
  counts.received_large.add();
  // Without a block only the first buffer's payload arrives, and the peer retransmits the rest.
  const std::uint32_t in_frame = block != nullptr ? 0 : std::min(size, one.size() - headers);
  finish_ip_header(untagged, layout->with_payload(in_frame));
  one.truncate(headers + in_frame);
  if (block != nullptr)
    one.attach(slice(*block, block->bytes, size));
  else if (in_frame < size)
    clear_final_flags(&untagged[layout->tcp_at]);
  return one;
}

/// On request, mlx5 and netvsc attach their own buffers. A frame can only use that of its mbuf.
frame ethdev_queue::frame_of_external(rte_mbuf& packet, counters& counts) const noexcept {
  rte_mbuf* const copy = rte_pktmbuf_copy(&packet, packet.pool, 0, UINT32_MAX);
  rte_pktmbuf_free(&packet);
  if (copy != nullptr) return frame_of_chain(*copy, counts);
  counts.received_dropped.add();
  return {};
}

std::size_t ethdev_queue::receive(std::span<frame> into, counters& counts) noexcept {
  if (++polls_since_send_ % polls_per_empty_burst == 0 || lent_since_reclaim_ >= reclaim_bytes)
    reclaim();
  if (!overtaken_.empty()) [[unlikely]]
    overtaken_.send(place_.device, place_.index, counts);
  std::array<rte_mbuf*, burst_frames> packets;
  const auto wanted =
      static_cast<std::uint16_t>(std::min<std::size_t>(into.size(), receive_limit_));
  const std::size_t count = rte_eth_rx_burst(place_.device, place_.index, packets.data(), wanted);
  if (count > 0 && interrupt_ != nullptr) interrupt_->disarm();
  for (rte_mbuf* const packet : std::span(packets).first(count)) prefetch_received(*packet);
  std::size_t kept = 0;
  for (rte_mbuf* const packet : std::span(packets).first(count)) {
    const bool is_external = RTE_MBUF_HAS_EXTBUF(packet) != 0;
    if (packet->nb_segs == 1 && !is_external) [[likely]]
      into[kept++] = frame_of(*packet);
    else if (frame one =
                 is_external ? frame_of_external(*packet, counts) : frame_of_chain(*packet, counts))
      into[kept++] = std::move(one);
  }
  // A whole burst of large segments would not fit the cache.
  if (place_.copies_large_segments && kept > 0)
    receive_limit_ = into[kept - 1].attached_bytes() > 0 ? 2 : burst_frames;
  return kept;
}

/// `mss`: 0 for a packet without TSO.
inline void ethdev_queue::ask_for_checksums(rte_mbuf& first, const leaving_packet& packet,
                                            const tcp_layout& layout,
                                            std::uint16_t mss) const noexcept {
  first.tx_offload =
      rte_mbuf_tx_offload(packet.tag_bytes + ethernet_bytes, layout.tcp_at - ethernet_bytes,
                          layout.payload_at - layout.tcp_at, mss, 0, 0, 0);
  first.ol_flags = (layout.is_ipv6 ? RTE_MBUF_F_TX_IPV6 : RTE_MBUF_F_TX_IPV4) |
                   RTE_MBUF_F_TX_TCP_CKSUM | (mss != 0 ? RTE_MBUF_F_TX_TCP_SEG : 0);
  const mutable_bytes headers(rte_pktmbuf_mtod_offset(&first, std::uint8_t*, packet.tag_bytes),
                              layout.payload_at);
  if (place_.fills_ip_checksum && !layout.is_ipv6) {
    first.ol_flags |= RTE_MBUF_F_TX_IP_CKSUM;
    prepare_ip_header(headers, layout);
  } else {
    finish_ip_header(headers, layout);
  }
  // TCP has seeded the checksum of a segment that leaves as it was built.
  if (mss != 0 || packet.cut_bytes != 0) seed_tcp_checksum(headers, layout, mss == 0);
}

/// Takes the frame of a packet without attached payload.
inline rte_mbuf* ethdev_queue::mbuf_for(leaving_packet& packet) const noexcept {
  frame_buffer& head = *packet.data.release();
  debug_check(head.references == 1, "a frame that leaves is still referenced");
  rte_mbuf& one = mbuf_of(head);
  one.data_off = static_cast<std::uint16_t>(head.offset);
  one.pkt_len = one.data_len = static_cast<std::uint16_t>(head.length);
  one.ol_flags = 0;
  if (packet.needs_checksum()) ask_for_checksums(one, packet, packet.layout, 0);
  return &one;
}

/// The frame of a large segment stays the caller's until the driver has accepted its chain.
tso_chain ethdev_queue::chain_for(leaving_packet& packet) const noexcept {
  const tso_chain chain =
      build_tso_chain(packet, place_.limits, *mbuf_behind(packet.data).pool, loans_.get());
  if (chain.first == nullptr) return chain;
  ask_for_checksums(*chain.first, packet, packet.layout.with_payload(chain.payload_bytes),
                    packet.data.marks().segment_bytes);
  if (chain.payload_bytes < packet.data.attached_bytes())
    clear_final_flags(rte_pktmbuf_mtod_offset(chain.first, std::uint8_t*,
                                              packet.tag_bytes + packet.layout.tcp_at));
  return chain;
}

/// returns: how many of the first `fit` chains are sent, or kept as overtaken packets.
[[gnu::always_inline]] inline std::uint16_t ethdev_queue::offer(
    const std::array<rte_mbuf*, burst_frames>& chains, std::uint16_t fit) noexcept {
  std::array<rte_mbuf*, burst_frames> burst;
  burst.front() = placeholder_;  // memif reads the first mbuf even of an empty burst
  std::copy_n(chains.begin(), fit, burst.begin());
  std::uint16_t sent = ring_ == nullptr
                           ? rte_eth_tx_burst(place_.device, place_.index, burst.data(), fit)
                           : ring_->send(place_.device, place_.index, {burst.data(), fit});
  if (sent > 0 && sent < fit) [[unlikely]]
    sent =
        overtaken_.keep(std::span(chains).first(fit), std::span(burst).subspan(sent, fit - sent));
  return sent;
}

driver_queue::send_result ethdev_queue::send(std::span<leaving_packet> packets,
                                             counters& counts) noexcept {
  if (!overtaken_.empty() && !overtaken_.send(place_.device, place_.index, counts)) [[unlikely]]
    return {.end = send_end::full};
  std::array<rte_mbuf*, burst_frames> chains;
  std::array<std::uint32_t, burst_frames> lent_bytes;
  std::array<std::uint16_t, burst_frames> lengths;
  std::uint16_t count = 0;
  std::uint32_t partial_bytes = 0;  // of the last chain, if it has only a part of its frame
  bool offloads = false;
  for (std::size_t buffers = 0; count < packets.size(); ++count) {
    leaving_packet& packet = packets[count];
    if (partial_bytes > 0 || buffers >= burst_buffers_max) break;
    offloads = offloads ||
               (place_.limits.prepares_every_packet ? packet.needs_checksum() : packet.is_large());
    if (!packet.is_large()) {
      chains[count] = mbuf_for(packet);
      continue;
    }
    const tso_chain chain = chain_for(packet);
    if (chain.first == nullptr) break;
    chains[count] = chain.first;
    lent_bytes[count] = chain.lent_bytes;
    buffers += lengths[count] = chain.first->nb_segs;
    if (chain.payload_bytes < packet.data.attached_bytes()) partial_bytes = chain.payload_bytes;
  }
  if (count == 0) return {.end = send_end::full};

  const std::uint16_t fit =
      offloads ? rte_eth_tx_prepare(place_.device, place_.index, chains.data(), count) : count;
  const std::uint16_t sent = offer(chains, fit);
  polls_since_send_ = 0;
  if (sent > 0) stalls_ = 0;

  send_result result{.taken = sent};
  if (sent == count && partial_bytes > 0) result = {sent - 1U, send_end::done, partial_bytes};
  if (backlog_)
    for (std::size_t i = 0; i < sent; ++i)
      backlog_->on_sent(i < result.taken ? packets[i].counted_bytes : partial_bytes);
  for (std::size_t i = 0; i < sent; ++i) {
    if (!packets[i].data) continue;
    counts.sent_zero_copy_bytes.add(lent_bytes[i]);
    lent_since_reclaim_ += lent_bytes[i];
    if (buffers_before_cleanup_ > 0) count_towards_cleanup(lengths[i]);
    if (lengths[i] > accepted_buffers_) {
      accepted_buffers_ = lengths[i];
      suspects_ = 0;
    }
    if (i < result.taken) packets[i].data = frame();
  }
  if (sent == count) return result;

  if (sent == 0 && fit > 0) counts.send_stalled.add();
  const std::uint16_t buffers = chains[sent]->nb_segs;
  for (std::size_t i = sent; i < count; ++i) {
    if (packets[i].data)
      rte_pktmbuf_free(chains[i]);
    else
      packets[i].data = frame(head_of(*chains[i]));
  }
  if (sent == fit && buffers > 1) {
    counts.send_refused.add();
    lower_limit(buffers);
  }
  result.end = sent == fit || gives_up_on(buffers, counts) ? send_end::refused : send_end::full;
  return result;
}

/// After a burst that ended at a packet of so many buffers. returns: whether to stop offering it. A
/// large segment then gets one more attempt as single segments; any other packet is dropped.
bool ethdev_queue::gives_up_on(std::uint16_t buffers, counters& counts) noexcept {
  const std::uint64_t now = rte_get_timer_cycles();
  if (stalls_++ == 0) stalled_since_ = now;
  if (buffers > accepted_buffers_) {
    if (stalls_ == stalls_min && ++suspects_ == suspects_min) {
      counts.send_refused.add(std::exchange(suspects_, 0));
      lower_limit(buffers);
    }
    return stalls_ >= stalls_min;
  }
  suspects_ = 0;  // the ring is full
  if (stalls_ < stalls_min || now - stalled_since_ < rte_get_timer_hz() / stall_timeouts_per_second)
    return false;
  if (buffers == 1)
    stalls_ = 0;
  else
    counts.send_refused.add();
  return true;
}

/// For a driver with a limit that it did not name.
void ethdev_queue::lower_limit(std::uint16_t refused_buffers) noexcept {
  if (refused_buffers <= accepted_buffers_) return;
  const auto lower = static_cast<std::uint16_t>(refused_buffers * 3 / 4);
  std::uint16_t& limit = place_.limits.tso_buffers_max;
  limit = std::min(limit, std::max({lower, accepted_buffers_, lowered_buffers_min}));
}

void ethdev_queue::reclaim() noexcept {
  static_cast<void>(rte_eth_tx_burst(place_.device, place_.index, &placeholder_, 0));
  if (loans_ != nullptr) loans_->collect_deferred();
  // Other drivers free an mbuf only when they reuse its descriptor, unless they are asked. That
  // may walk the whole ring, so an idle queue asks at growing intervals.
  const bool is_due = std::exchange(lent_since_reclaim_, 0) >= reclaim_bytes ||
                      std::has_single_bit(polls_since_send_);
  if (is_due && has_cleanup_ && loans_ != nullptr && loans_->has_loans()) clean_up();
}

std::optional<std::size_t> ethdev_queue::unsent_bytes() noexcept {
  if (backlog_) return backlog_->bytes();
  if (loans_ == nullptr) return std::nullopt;
  if (has_cleanup_ && loans_->bytes_beyond(unreported_buffers) > 0) clean_up();
  if (!has_cleanup_) return std::nullopt;
  return loans_->bytes_beyond(unreported_buffers);
}

/// Only large segments count, which keeps the path of other packets short.
void ethdev_queue::count_towards_cleanup(std::uint16_t buffers) noexcept {
  buffers_before_cleanup_ -= std::min(buffers, buffers_before_cleanup_);
  has_cleanup_ = buffers_before_cleanup_ == 0;
}

void ethdev_queue::clean_up() noexcept {
  lent_since_reclaim_ = 0;
  const cleanup_function cleanup =
      place_.cleanup != nullptr ? place_.cleanup : rte_eth_tx_done_cleanup;
  has_cleanup_ = cleanup(place_.device, place_.index, 0) >= 0;
}

// Some drivers take back what they have sent only with the next burst; an empty one will do.
bool ethdev_queue::prepare_to_sleep() noexcept {
  static_cast<void>(rte_eth_tx_burst(place_.device, place_.index, &placeholder_, 0));
  return interrupt_ == nullptr || interrupt_->prepare_to_sleep();
}

}  // namespace wirebird::port
