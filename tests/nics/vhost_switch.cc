// A virtual switch for tests. It joins a socket of DPDK's vhost library, which Open vSwitch uses,
// to a TAP device, and keeps the offloads of packets. Unlike dpdk-testpmd it sleeps when idle.
//
//   vhost_switch SOCKET TAP [connect] [no_offloads]
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <rte_eal.h>
#include <rte_mbuf.h>
#include <rte_vhost.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace {

/// virtio_net_hdr, whose header is not valid C++.
struct offload_header {
  std::uint8_t needs_checksum;
  std::uint8_t segmentation;
  std::uint16_t header_bytes;
  std::uint16_t segment_bytes;
  std::uint16_t checksum_start;
  std::uint16_t checksum_offset;
};
constexpr std::uint8_t tso_ipv4 = 1, tso_ipv6 = 4;
constexpr std::uint16_t tcp_checksum_offset = 16;
constexpr std::uint64_t guest_checksums = 1U << 1, guest_tso = 1U << 7;
constexpr std::uint64_t all_offloads = 0x7f83;

struct {
  offload_header header;
  std::array<std::uint8_t, 70'000> bytes;
} wire;
int tap = -1;
rte_mempool* pool = nullptr;
std::mutex device_lock;
int device = -1;

void require(bool holds, const char* what) {
  if (holds) return;
  std::perror(what);
  std::_Exit(1);
}

int on_new_device(int added) {
  const std::lock_guard held(device_lock);
  std::uint64_t features = 0;
  rte_vhost_get_negotiated_features(added, &features);
  const unsigned long offloads =
      ((features & guest_checksums) != 0 ? TUN_F_CSUM : 0UL) |
      ((features & guest_tso) != 0 ? 0UL | TUN_F_TSO4 | TUN_F_TSO6 : 0UL);
  require(ioctl(tap, TUNSETOFFLOAD, offloads) == 0, "TUNSETOFFLOAD");
  device = added;
  return 0;
}

void on_lost_device(int lost) {
  const std::lock_guard held(device_lock);
  if (device == lost) device = -1;
}

void write_to_tap(const rte_mbuf& packet) {
  wire.header = {};
  if ((packet.ol_flags & RTE_MBUF_F_TX_TCP_CKSUM) != 0) {
    wire.header.needs_checksum = 1;
    wire.header.checksum_start = static_cast<std::uint16_t>(packet.l2_len + packet.l3_len);
    wire.header.checksum_offset = tcp_checksum_offset;
  }
  if ((packet.ol_flags & RTE_MBUF_F_TX_TCP_SEG) != 0) {
    wire.header.segmentation = (packet.ol_flags & RTE_MBUF_F_TX_IPV4) != 0 ? tso_ipv4 : tso_ipv6;
    wire.header.segment_bytes = packet.tso_segsz;
  }
  require(packet.pkt_len <= wire.bytes.size(), "a packet is too long");
  std::memmove(wire.bytes.data(), rte_pktmbuf_read(&packet, 0, packet.pkt_len, wire.bytes.data()),
               packet.pkt_len);
  static_cast<void>(!write(tap, &wire, sizeof wire.header + packet.pkt_len));
}

/// returns: null if no packet waits.
rte_mbuf* read_from_tap() {
  const ssize_t count = read(tap, &wire, sizeof wire);
  if (count <= ssize_t{sizeof wire.header}) return nullptr;
  const std::size_t size = static_cast<std::size_t>(count) - sizeof wire.header;
  rte_mbuf* first = nullptr;
  for (std::size_t done = 0; done < size; done = first->pkt_len) {
    rte_mbuf* const part = rte_pktmbuf_alloc(pool);
    require(part != nullptr, "no mbuf");
    const auto length =
        static_cast<std::uint16_t>(std::min<std::size_t>(size - done, rte_pktmbuf_tailroom(part)));
    std::memcpy(rte_pktmbuf_mtod(part, void*), &wire.bytes[done], length);
    part->pkt_len = part->data_len = length;
    if (first == nullptr)
      first = part;
    else
      rte_pktmbuf_chain(first, part);
  }
  const offload_header& asked = wire.header;
  if ((asked.needs_checksum & 1) == 0 || asked.checksum_offset != tcp_checksum_offset) return first;
  first->tx_offload = rte_mbuf_tx_offload(14, asked.checksum_start - 14U,
                                          wire.bytes[asked.checksum_start + 12U] / 16U * 4U,
                                          asked.segment_bytes, 0, 0, 0);
  first->ol_flags = RTE_MBUF_F_TX_TCP_CKSUM |
                    (wire.bytes[12] == 8 ? RTE_MBUF_F_TX_IPV4 : RTE_MBUF_F_TX_IPV6) |
                    (asked.segmentation != 0 ? RTE_MBUF_F_TX_TCP_SEG : 0);
  first->hash.rss = wire.bytes[asked.checksum_start + 1U] / 2U;  // from the source port
  return first;
}

/// Moves some packets. `held`: one that has found its ring full. returns: whether any moved.
bool forward(rte_mbuf*& held, std::vector<pollfd>& watched) {
  const std::lock_guard locked(device_lock);
  if (device < 0) return false;
  const unsigned pairs = rte_vhost_get_vring_num(device) / 2U;
  bool has_moved = false;
  for (unsigned pair = 0; pair < pairs; ++pair) {
    const auto index = static_cast<std::uint16_t>(2 * pair + 1);
    rte_vhost_vring ring{};
    if (rte_vhost_get_vhost_vring(device, index, &ring) != 0) continue;
    watched.push_back({ring.kickfd, POLLIN, 0});
    eventfd_t kicks = 0;
    eventfd_read(ring.kickfd, &kicks);
    rte_mbuf* packet = nullptr;
    for (int i = 0; i < 64 && rte_vhost_dequeue_burst(device, index, pool, &packet, 1) == 1; ++i) {
      write_to_tap(*packet);
      rte_pktmbuf_free(packet);
      has_moved = true;
    }
  }
  for (int i = 0; i < 256; ++i) {
    if (held == nullptr) held = read_from_tap();
    if (held == nullptr) break;
    const unsigned pair = held->ol_flags != 0 ? held->hash.rss % pairs : 0;
    if (rte_vhost_enqueue_burst(device, static_cast<std::uint16_t>(2 * pair), &held, 1) == 0)
      return has_moved;
    rte_pktmbuf_free(held);
    held = nullptr;
    has_moved = true;
  }
  watched.push_back({tap, POLLIN, 0});
  return has_moved;
}

void start_dpdk() {
  cpu_set_t allowed;
  sched_getaffinity(0, sizeof allowed, &allowed);
  static std::array<std::string, 9> words{
      "vhost_switch",      "--no-huge",      "--no-shconf",
      "--no-pci",          "--no-telemetry", "-m32",
      "--log-level=error", "--iova-mode=va", "--lcores=0@" + std::to_string(sched_getcpu())};
  std::array<char*, 9> arguments{};
  for (std::size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  require(rte_eal_init(arguments.size(), arguments.data()) >= 0, "rte_eal_init");
  sched_setaffinity(0, sizeof allowed, &allowed);
  pool = rte_pktmbuf_pool_create("switch", 255, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
  require(pool != nullptr, "no pool");
}

}  // namespace

int main(int argc, char** argv) {
  require(argc >= 3, "usage: vhost_switch SOCKET TAP [connect] [no_offloads]");
  const auto has = [&](std::string_view word) {
    return std::count(argv + 3, argv + argc, word) > 0;
  };
  start_dpdk();
  ifreq wanted{};
  std::string_view(argv[2]).copy(wanted.ifr_name, IFNAMSIZ - 1);
  wanted.ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR;
  tap = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  require(ioctl(tap, TUNSETIFF, &wanted) == 0, argv[2]);

  const char* const path = argv[1];
  rte_vhost_device_ops events{};
  events.new_device = on_new_device;
  events.destroy_device = on_lost_device;
  if (!has("connect")) unlink(path);
  require(rte_vhost_driver_register(path, has("connect") ? RTE_VHOST_USER_CLIENT : 0) == 0, path);
  if (has("no_offloads")) rte_vhost_driver_disable_features(path, all_offloads);
  rte_vhost_driver_callback_register(path, &events);
  require(rte_vhost_driver_start(path) == 0, path);
  std::fputs("The switch is ready\n", stderr);
  std::vector<pollfd> watched;
  for (rte_mbuf* held = nullptr;; watched.clear())
    if (!forward(held, watched)) poll(watched.data(), watched.size(), held != nullptr ? 1 : 5);
}
