#include "tests/nics/intel/hardware.hh"

#include <algorithm>
#include <utility>

namespace wirebird::fake::intel {

namespace {

/// The IOMMU maps memory at its virtual address.
std::uint8_t* memory_at(std::uint64_t io_address) {
  return reinterpret_cast<std::uint8_t*>(io_address);  // NOLINT(performance-no-int-to-ptr)
}

/// Drops the reference of send_ring::watch(). returns: whether the driver still has its own.
bool end_watch(rte_mbuf& buffer) {
  const bool is_held = rte_mbuf_refcnt_read(&buffer) == 2;
  rte_pktmbuf_free_seg(&buffer);
  return is_held;
}

}  // namespace

unsigned pace::next_burst() {
  if (idle_steps_ > 0) {
    --idle_steps_;
    return 0;
  }
  const auto below = [this](unsigned limit) { return static_cast<unsigned>(dice_() % limit); };
  idle_steps_ = below(1024) == 0 ? below(400) : below(4);
  return 1 + below(below(2) == 0 ? 8 : 128);
}

void send_ring::watch(std::span<rte_mbuf* const> accepted) {
  for (rte_mbuf* const packet : accepted)
    for (rte_mbuf* buffer = packet; buffer != nullptr; buffer = buffer->next) {
      rte_mbuf_refcnt_update(buffer, 1);
      unread_.push_back(buffer);
    }
}

void send_ring::step() {
  if (!unreported_.empty())
    for (unsigned left = reports_.next_burst(); left > 0 && !unreported_.empty(); --left) {
      decoder_.mark_done(*unreported_.front());
      unreported_.pop_front();
    }
  if (head_ == *place_.tail) return;
  for (unsigned left = reads_.next_burst(); left > 0 && head_ != *place_.tail; --left)
    read_descriptor();
}

void send_ring::read_descriptor() {
  send_descriptor& entry = static_cast<send_descriptor*>(place_.descriptors)[head_];
  head_ = (head_ + 1) % place_.size;
  const std::optional<send_buffer> buffer = decoder_.read(entry);
  if (!buffer) return;
  packet_.push_back(*buffer);
  if (!buffer->ends_packet) return;
  end_packet();
  if (buffer->wants_report) unreported_.push_back(&entry);
}

/// Describes the packet as the descriptors do, whatever the server's mbufs say.
void send_ring::end_packet() {
  const std::vector<send_buffer> buffers = std::exchange(packet_, {});
  std::vector<rte_mbuf> chain(buffers.size());
  std::uint32_t size = 0;
  for (std::size_t i = 0; i < chain.size(); ++i) {
    chain[i].buf_addr = memory_at(buffers[i].address);
    chain[i].buf_iova = buffers[i].address;
    chain[i].data_len = buffers[i].size;
    size += buffers[i].size;
    if (i > 0) chain[i - 1].next = &chain[i];
  }
  const send_request& request = buffers.front().request;
  rte_mbuf& first = chain.front();
  first.nb_segs = static_cast<std::uint16_t>(chain.size());
  first.pkt_len = request.packet_bytes.value_or(size);
  first.ol_flags = request.flags;
  first.tx_offload = rte_mbuf_tx_offload(request.ethernet_bytes, request.ip_bytes,
                                         request.tcp_bytes, request.mss, 0, 0, 0);
  transmit(device::one(), first);
  for (const send_buffer& each : buffers) {
    if (unread_.empty() || rte_mbuf_data_iova(unread_.front()) != each.address)
      return violation("a descriptor was overwritten before the NIC had read it");
    if (!end_watch(*unread_.front())) violation("a buffer was freed before the NIC had read it");
    unread_.pop_front();
  }
}

void send_ring::stop() {
  for (rte_mbuf* const buffer : std::exchange(unread_, {})) end_watch(*buffer);
}

/// The 700 and 800 series fetch descriptors in groups of eight.
bool receive_ring::is_full() const {
  const std::uint32_t tail = *place_.tail;
  return head_ == (place_.format == family::ixgbe ? tail : tail / 8 * 8);
}

void receive_ring::step(receive_queue& queue) {
  if (queue.arrived.empty()) return;
  device& port = device::one();
  for (unsigned left = writes_.next_burst(); left > 0 && !queue.arrived.empty(); --left) {
    if (is_full() && !queue.drops) return;
    auto [frame, hash] = std::move(queue.arrived.front());
    queue.arrived.pop_front();
    if (is_full()) {
      ++port.missed;
      continue;
    }
    frame.resize(std::max<std::size_t>(frame.size(), RTE_ETHER_MIN_LEN - RTE_ETHER_CRC_LEN));
    std::uint64_t* const descriptor = static_cast<std::uint64_t*>(place_.descriptors) +
                                      head_ * receive_descriptor_words(place_.format);
    head_ = (head_ + 1) % place_.size;
    std::ranges::copy(frame, memory_at(descriptor[0]));
    received_frame result{frame.size(), checksum_flags(port, frame), std::nullopt};
    if (port.conf.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS) result.hash = hash;
    write_back(place_.format, result, descriptor);
  }
}

}  // namespace wirebird::fake::intel
