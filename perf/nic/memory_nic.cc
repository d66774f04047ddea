#include "perf/nic/memory_nic.hh"

#include "perf/counts/bench_support.hh"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <rte_ethdev.h>
#include <rte_net.h>

namespace wirebird::bench {

namespace {

constexpr std::uint32_t ring_size = 1024;
/// The part of the arena that the port maps on a real NIC.
constexpr std::size_t mapped_bytes = std::size_t{32} << 20;

// DPDK's inline burst functions find the queues and their callbacks here.
std::array<void*, memory_nic::queues_max> queue_data;
std::array<void*, memory_nic::queues_max> no_callbacks;

}  // namespace

struct memory_nic::rings {
  struct descriptor {
    std::uint64_t address = 0;
    std::uint64_t flags = 0;
    std::uint16_t length = 0;
    std::uint16_t vlan = 0;
    bool has_more = false;
  };

  rings(rte_mempool& frames, const options& chosen) noexcept : pool(frames), settings(chosen) {
    for (rte_mbuf*& each : receive_buffers) each = rte_mbuf_raw_alloc(&pool);
  }
  ~rings() {
    for (rte_mbuf* const each : receive_buffers) rte_mbuf_raw_free(each);
    free_up_to(written);
  }
  rings(const rings&) = delete;
  rings& operator=(const rings&) = delete;

  /// Takes the next received buffer and puts `fresh` in its place.
  rte_mbuf* take(rte_mbuf* fresh) noexcept {
    const std::uint32_t at = taken++ % ring_size;
    descriptor& entry = receive_ring[at];
    rte_mbuf* const one = std::exchange(receive_buffers[at], fresh);
    one->data_off = RTE_PKTMBUF_HEADROOM;
    one->pkt_len = one->data_len = entry.length;
    one->ol_flags = entry.flags;
    one->vlan_tci = entry.vlan;
    rte_prefetch0(rte_pktmbuf_mtod(one, void*));
    entry.address = rte_mbuf_data_iova_default(fresh);
    return one;
  }

  static std::uint16_t receive(void* queue, rte_mbuf** into, std::uint16_t most) {
    rings& self = *static_cast<rings*>(queue);
    std::uint16_t count = 0;
    while (count < most && self.taken != self.filled) {
      rte_mbuf* const fresh = rte_mbuf_raw_alloc(&self.pool);
      if (fresh == nullptr) break;
      rte_mbuf* const first = into[count++] = self.take(fresh);
      for (rte_mbuf* last = first; self.receive_ring[(self.taken - 1) % ring_size].has_more;) {
        rte_mbuf* const next = rte_mbuf_raw_alloc(&self.pool);
        require(next != nullptr, "no buffer for a chain");
        last = last->next = self.take(next);
        first->pkt_len += last->data_len;
        ++first->nb_segs;
      }
    }
    return count;
  }

  static std::uint16_t prepare(void* queue, rte_mbuf** packets, std::uint16_t count) {
    const options& settings = static_cast<rings*>(queue)->settings;
    for (std::uint16_t i = 0; i < count; ++i) {
      if (packets[i]->nb_segs > settings.prepared_buffers_max) return i;
      rte_net_intel_cksum_prepare(packets[i]);
    }
    return count;
  }

  static std::uint16_t send(void* queue, rte_mbuf** packets, std::uint16_t count) {
    rings& self = *static_cast<rings*>(queue);
    const options& settings = self.settings;
    require(packets != nullptr && packets[0] != nullptr, "memif reads the first mbuf of any burst");
    if (!settings.frees_late) self.free_up_to(self.completed);
    for (std::uint16_t i = 0; i < count; ++i) {
      const std::uint32_t end = self.written + packets[i]->nb_segs;
      if (end - self.completed > settings.transmit_ring ||
          packets[i]->nb_segs > settings.silent_buffers_max)
        return i;
      if (end - self.freed > settings.transmit_ring) self.free_up_to(end - settings.transmit_ring);
      self.sent_packets[self.accepted++ % ring_size] = packets[i];
      for (rte_mbuf* one = packets[i]; one != nullptr; one = one->next) {
        const std::uint32_t at = self.written++ % ring_size;
        self.transmit_buffers[at] = one;
        self.transmit_ring[at].address = rte_mbuf_data_iova(one);
        self.transmit_ring[at].length = one->data_len;
      }
    }
    return count;
  }

  static int clean_up(std::uint16_t, std::uint16_t queue, std::uint32_t) {
    rings& self = *static_cast<rings*>(queue_data[queue]);
    self.free_up_to(self.completed);
    return 0;
  }

  void free_up_to(std::uint32_t end) noexcept {
    for (; freed != end; ++freed) rte_pktmbuf_free_seg(transmit_buffers[freed % ring_size]);
  }

  rte_mempool& pool;
  const options settings;
  std::array<descriptor, ring_size> receive_ring;
  std::array<descriptor, ring_size> transmit_ring;
  std::array<rte_mbuf*, ring_size> receive_buffers{};
  std::array<rte_mbuf*, ring_size> transmit_buffers{};
  std::array<rte_mbuf*, ring_size> sent_packets{};
  // Counts of descriptors and of packets, which wrap around.
  std::uint32_t filled = 0;
  std::uint32_t taken = 0;
  std::uint32_t written = 0;
  std::uint32_t completed = 0;
  std::uint32_t freed = 0;
  std::uint32_t accepted = 0;
  std::uint32_t packets_completed = 0;
};

std::size_t memory_nic::memory_bytes(const options& settings) noexcept {
  return port::frame_pool_dpdk::memory_bytes({.frames = settings.frames}, 4096);
}

memory_nic::memory_nic(std::uint16_t index, const options& settings, arena& memory)
    : pool_(port::frame_pool_dpdk::make(index, {.frames = settings.frames}, -1).value_or(nullptr)) {
  require(pool_ != nullptr && index < queues_max, "no frame pool");
  rings_ = std::make_unique<rings>(pool_->mempool(), settings);
  queue_data[index] = rings_.get();
  rte_eth_fp_ops[0].rx_pkt_burst = rings::receive;
  rte_eth_fp_ops[0].tx_pkt_prepare = rings::prepare;
  rte_eth_fp_ops[0].tx_pkt_burst = rings::send;
  rte_eth_fp_ops[0].rxq = rte_eth_fp_ops[0].txq = {queue_data.data(), no_callbacks.data()};

  facts_.mac = settings.mac;
  facts_.capabilities = {.verifies_checksums = settings.offloads,
                         .fills_checksums = settings.offloads,
                         .segments_tcp = settings.offloads};
  facts_.limits = settings.limits;
  driver_ = std::make_unique<port::ethdev_queue>(
      port::ethdev_queue::place{.index = index,
                                .verifies_checksums = settings.offloads,
                                .fills_ip_checksum = settings.offloads,
                                .limits = settings.limits,
                                .cleanup = rings::clean_up});
  driver_->use_arena(memory, settings.limits.external_buffers ? memory.prefer_front(mapped_bytes)
                                                              : mutable_bytes{});
  queue_ = std::make_unique<port::port_queue>(
      port::port_queue::place{.queue = driver_.get(), .vlan = settings.vlan, .memory = &memory},
      facts_, *pool_);
}

memory_nic::~memory_nic() = default;

bool memory_nic::receive(byte_view bytes, const arrival& how) noexcept {
  rings& self = *rings_;
  const std::size_t buffers = (bytes.size() + frame_data_bytes - 1) / frame_data_bytes;
  if (self.filled - self.taken + buffers >= ring_size) return false;
  while (!bytes.empty()) {
    const std::uint32_t at = self.filled++ % ring_size;
    const std::size_t size = std::min<std::size_t>(bytes.size(), frame_data_bytes);
    auto* const to =
        static_cast<std::uint8_t*>(self.receive_buffers[at]->buf_addr) + RTE_PKTMBUF_HEADROOM;
    std::memcpy(to, bytes.data(), size);
    bytes = bytes.subspan(size);
    rings::descriptor& entry = self.receive_ring[at];
    entry.length = static_cast<std::uint16_t>(size);
    entry.has_more = !bytes.empty();
    entry.vlan = how.stripped_vlan;
    entry.flags =
        RTE_MBUF_F_RX_IP_CKSUM_GOOD |
        (how.has_bad_checksum ? RTE_MBUF_F_RX_L4_CKSUM_BAD : RTE_MBUF_F_RX_L4_CKSUM_GOOD) |
        (how.stripped_vlan != 0 ? RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED : 0);
  }
  return true;
}

std::size_t memory_nic::pending() const noexcept {
  return rings_->accepted - rings_->packets_completed;
}

void memory_nic::read(std::size_t index, packet& into) const {
  const rte_mbuf* one = rings_->sent_packets[(rings_->packets_completed + index) % ring_size];
  into.bytes = one->pkt_len;
  into.mss = (one->ol_flags & RTE_MBUF_F_TX_TCP_SEG) != 0 ? one->tso_segsz : 0;
  into.wants_ip_checksum = (one->ol_flags & RTE_MBUF_F_TX_IP_CKSUM) != 0;
  into.wants_tcp_checksum = (one->ol_flags & RTE_MBUF_F_TX_L4_MASK) == RTE_MBUF_F_TX_TCP_CKSUM;
  into.buffers.clear();
  for (; one != nullptr; one = one->next)
    into.buffers.emplace_back(rte_pktmbuf_mtod(one, const std::uint8_t*), one->data_len);
}

void memory_nic::complete() noexcept {
  rings_->completed += rings_->sent_packets[rings_->packets_completed++ % ring_size]->nb_segs;
}

}  // namespace wirebird::bench
