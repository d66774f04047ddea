#include "dataplane/port/xdp/arp_copies.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <string>

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

// The kernel's head of a copy takes 68 bytes, and a fragment up to a frame.
constexpr std::size_t copy_bytes = 4096;
constexpr std::size_t copies = 256;
constexpr std::size_t ring_bytes = copies * copy_bytes;

/// Lets the socket see what host/frame_sorter gives to both. returns: errno, or 0.
int choose_copies(int descriptor, unsigned interface, const own_traffic& ours) {
  constexpr std::uint16_t load8 = BPF_LD | BPF_B | BPF_ABS;
  constexpr std::uint16_t load16 = BPF_LD | BPF_H | BPF_ABS;
  constexpr std::uint16_t load32 = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t if_equal = BPF_JMP | BPF_JEQ | BPF_K;
  constexpr std::uint16_t keep = BPF_RET | BPF_K;
  constexpr std::uint32_t whole = copy_bytes;
  // Each line: what to do, lines to skip if so and if not, and the operand.
  std::array<sock_filter, 21> lines{{
      // The socket sees the frames of every VLAN, without their tags.
      {load32, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT)},
      {if_equal, 2, 0, 0},
      {load32, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_VLAN_TAG)},
      {BPF_JMP | BPF_JSET | BPF_K, 16, 0, 0xFFF},
      {load16, 0, 0, 12},
      {if_equal, 0, 1, ETH_P_ARP},
      {keep, 0, 0, whole},
      {if_equal, 0, 5, ETH_P_IP},
      {load8, 0, 0, ETH_HLEN + 9},  // protocol
      {if_equal, 0, 10, IPPROTO_TCP},
      {load16, 0, 0, ETH_HLEN + 6},  // fragment offset
      {BPF_JMP | BPF_JSET | BPF_K, 0, 8, 0x1FFF},
      {keep, 0, 0, ours.is_shared ? whole : 0},
      {if_equal, 0, 6, ETH_P_IPV6},
      {load16, 0, 0, ETH_HLEN + 24},  // destination: a group of the link
      {if_equal, 0, 4, 0xFF02},
      {load8, 0, 0, ETH_HLEN + 6},  // next header
      {if_equal, 1, 0, IPPROTO_ICMPV6},
      {if_equal, 0, 1, IPPROTO_HOPOPTS},
      {keep, 0, 0, ours.has_ipv6() ? whole : 0},
      {keep, 0, 0, 0},
  }};
  const sock_fprog filter{static_cast<unsigned short>(lines.size()), lines.data()};
  const packet_mreq groups{static_cast<int>(interface), PACKET_MR_ALLMULTI, 0, {}};
  const auto set = [descriptor](int level, int name, const auto& value) {
    return setsockopt(descriptor, level, name, &value, sizeof value) == 0;
  };
  const bool is_set = set(SOL_SOCKET, SO_ATTACH_FILTER, filter) &&
                      set(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1) &&
                      (!ours.has_ipv6() || set(SOL_PACKET, PACKET_ADD_MEMBERSHIP, groups));
  return is_set ? 0 : errno;
}

}  // namespace

int arp_copies::share_memory() noexcept {
  constexpr int version = TPACKET_V2;
  if (setsockopt(descriptor_.get(), SOL_PACKET, PACKET_VERSION, &version, sizeof version) != 0)
    return errno;
  // A block consists of whole pages, which have up to 64 KiB on arm64.
  const auto block_bytes = static_cast<unsigned>(sysconf(_SC_PAGESIZE));
  const tpacket_req wanted{.tp_block_size = block_bytes,
                           .tp_block_nr = unsigned{ring_bytes} / block_bytes,
                           .tp_frame_size = copy_bytes,
                           .tp_frame_nr = copies};
  if (setsockopt(descriptor_.get(), SOL_PACKET, PACKET_RX_RING, &wanted, sizeof wanted) != 0)
    return errno;
  void* const mapped =
      mmap(nullptr, ring_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor_.get(), 0);
  if (mapped == MAP_FAILED) return errno;
  ring_ = static_cast<std::uint8_t*>(mapped);
  return 0;
}

result<std::unique_ptr<arp_copies>> arp_copies::open(unsigned interface, const own_traffic& ours) {
  // It receives nothing before bind() names a protocol.
  const int descriptor = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
  std::unique_ptr<arp_copies> made(new arp_copies(descriptor));
  int error = descriptor < 0 ? errno : made->share_memory();
  if (error == 0) error = choose_copies(descriptor, interface, ours);
  sockaddr_ll from{};
  from.sll_family = AF_PACKET;
  from.sll_protocol = htons(ETH_P_ALL);
  from.sll_ifindex = static_cast<int>(interface);
  if (error == 0 && bind(descriptor, reinterpret_cast<const sockaddr*>(&from), sizeof from) != 0)
    error = errno;
  if (error != 0)
    return std::unexpected(std::string("cannot read its ARP packets: ") + std::strerror(error));
  return made;
}

arp_copies::~arp_copies() {
  if (ring_ != nullptr) munmap(ring_, ring_bytes);
}

std::size_t arp_copies::receive(std::span<frame> into, frame_pool& pool) noexcept {
  std::size_t count = 0;
  while (count < into.size()) {
    std::uint8_t* const place = ring_ + next_ * copy_bytes;
    auto& head = *reinterpret_cast<tpacket2_hdr*>(place);
    const std::atomic_ref status(head.tp_status);
    if ((status.load(std::memory_order_acquire) & TP_STATUS_USER) == 0) break;
    frame copy = pool.take();
    if (!copy) break;
    const std::size_t size =
        std::min<std::size_t>({head.tp_snaplen, copy_bytes - head.tp_mac, copy.tailroom()});
    std::memcpy(copy.append(static_cast<std::uint32_t>(size)).data(), place + head.tp_mac, size);
    into[count++] = std::move(copy);
    status.store(TP_STATUS_KERNEL, std::memory_order_release);
    next_ = (next_ + 1) % copies;
  }
  return count;
}

}  // namespace wirebird::port
