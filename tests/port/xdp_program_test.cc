#include "dataplane/port/xdp/xdp_program.hh"

#include "dataplane/base/bytes.hh"
#include "dataplane/base/random.hh"
#include "dataplane/port/host/frame_sorter.hh"
#include "dataplane/port/offload/vlan_tag.hh"
#include "dataplane/port/xdp/bpf.hh"
#include "tests/port/child.hh"
#include "tests/port/kernel_side.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include <linux/capability.h>
#include <unistd.h>

namespace wirebird::port::testing {
namespace {

constexpr std::uint32_t ours = 0x0ADE0002;  // 10.222.0.2
constexpr std::uint32_t other = 0x0ADE0003;
constexpr std::uint8_t tcp = 6;
constexpr std::uint8_t icmp = 1;

using packet_bytes = std::vector<std::uint8_t>;

packet_bytes operator+(packet_bytes front, const packet_bytes& back) {
  front.insert(front.end(), back.begin(), back.end());
  return front;
}

packet_bytes in_ethernet(std::uint16_t type, const packet_bytes& inside) {
  packet_bytes made(14);
  store_be16(made.data() + 12, type);
  return made + inside;
}

packet_bytes in_ip(std::uint8_t protocol, std::uint32_t from, std::uint32_t to,
                   const packet_bytes& inside, std::size_t options = 0,
                   std::uint16_t fragment = 0) {
  packet_bytes made(20 + options);
  made[0] = static_cast<std::uint8_t>(0x40 + made.size() / 4);
  store_be16(made.data() + 2, static_cast<std::uint16_t>(made.size() + inside.size()));
  store_be16(made.data() + 6, fragment);
  made[9] = protocol;
  store_be32(made.data() + 12, from);
  store_be32(made.data() + 16, to);
  return made + inside;
}

packet_bytes segment(std::uint16_t from, std::uint16_t to) {
  packet_bytes made(20);
  store_be16(made.data(), from);
  store_be16(made.data() + 2, to);
  return made;
}

packet_bytes to_us(std::uint8_t protocol, const packet_bytes& inside, std::size_t options = 0,
                   std::uint16_t fragment = 0) {
  return in_ethernet(0x0800, in_ip(protocol, other, ours, inside, options, fragment));
}

packet_bytes icmp_about(int type, const packet_bytes& quoted) {
  packet_bytes made(8);
  made[0] = static_cast<std::uint8_t>(type);
  return made + quoted;
}

/// The program as the kernel runs it, over packets that no interface has seen; and the
/// frame_sorter, which must judge likewise.
class xdp_program_test : public tap_test {
 protected:
  void open(bool is_shared) {
    bpf_attr arguments = no_bpf_arguments();
    arguments.map_type = BPF_MAP_TYPE_XSKMAP;
    arguments.key_size = arguments.value_size = sizeof(std::uint32_t);
    arguments.max_entries = 4;
    const int sockets = bpf(BPF_MAP_CREATE, arguments);
    ASSERT_GE(sockets, 0) << std::strerror(errno);
    traffic_.is_shared = is_shared;
    auto loaded = xdp_program::load(sockets, traffic_);
    close(sockets);
    ASSERT_TRUE(loaded) << loaded.error();
    program_ = std::move(*loaded);
  }

  /// Without a socket, a packet of ours is dropped; others go on to the kernel.
  [[nodiscard]] bool is_ours(packet_bytes bytes) const {
    bytes.resize(std::max<std::size_t>(bytes.size(), 60));
    return is_ours_as_it_is(bytes);
  }
  [[nodiscard]] bool is_ours_as_it_is(const packet_bytes& bytes) const {
    bpf_attr arguments = no_bpf_arguments();
    arguments.test.prog_fd = static_cast<std::uint32_t>(program_->descriptor());
    arguments.test.data_in = reinterpret_cast<std::uintptr_t>(bytes.data());
    arguments.test.data_size_in = static_cast<std::uint32_t>(bytes.size());
    EXPECT_EQ(bpf(BPF_PROG_TEST_RUN, arguments), 0) << std::strerror(errno);
    EXPECT_TRUE(arguments.test.retval == XDP_PASS || arguments.test.retval == XDP_DROP)
        << arguments.test.retval;
    const bool is_taken = arguments.test.retval == XDP_DROP;
    const frame_sorter sorter(traffic_, program_->ports());
    // The port removes a priority tag before the sorter sees the frame.
    const std::size_t tag = vlan_tag::has_priority_tag(bytes) ? vlan_tag::bytes : 0;
    EXPECT_EQ(sorter.taker_of(byte_view(bytes).subspan(tag)) == frame_taker::us, is_taken);
    return is_taken;
  }

  std::unique_ptr<xdp_program> program_;
  own_traffic traffic_{.address = {ip_address::from_v4(ours), 24}, .gateway = {}};
};

TEST_F(xdp_program_test, address_of_our_own_brings_every_packet_to_it) {
  open(false);
  EXPECT_TRUE(is_ours(to_us(tcp, segment(1, 22))));
  EXPECT_TRUE(is_ours(to_us(17, segment(1, 53))));
  EXPECT_TRUE(is_ours(to_us(icmp, icmp_about(8, {}))));
  EXPECT_FALSE(is_ours(in_ethernet(0x0800, in_ip(tcp, ours, other, segment(1, 4222)))));
  EXPECT_FALSE(is_ours(in_ethernet(0x0806, packet_bytes(28))));
  EXPECT_FALSE(is_ours(in_ethernet(0x86DD, in_ip(tcp, other, ours, segment(1, 4222)))));
}

TEST_F(xdp_program_test, more_addresses_of_both_families_bring_every_packet_to_them) {
  traffic_.more_addresses = {*parse_ip("fd00::1"), *parse_ip("192.0.2.7"), *parse_ip("fd00::2")};
  for (const bool is_shared : {false, true}) {
    open(is_shared);
    for (const ip_address& address : traffic_.more_addresses) {
      const packet_bytes whole =
          address.is_v4()
              ? in_ethernet(0x0800, in_ip(17, other, address.v4(), {}))
              : in_ethernet(0x86DD, packet_bytes(24) +
                                        packet_bytes(address.octets.begin(), address.octets.end()));
      EXPECT_TRUE(is_ours(whole));
      EXPECT_FALSE(is_ours_as_it_is({whole.begin(), whole.end() - 1}));
      for (std::size_t back = 1; back <= (address.is_v4() ? 4U : 16U); ++back) {
        packet_bytes elsewhere = whole;
        elsewhere[whole.size() - back] ^= 0x40;
        EXPECT_FALSE(is_ours(elsewhere)) << back;
      }
    }
  }
}

TEST_F(xdp_program_test, shared_address_brings_segments_to_our_ports_only) {
  open(true);
  program_->ports().add(4222, 4222);
  program_->ports().add(61'000, 65'535);
  for (const int number : {4222, 61'000, 62'345, 65'535}) {
    const auto port = static_cast<std::uint16_t>(number);
    EXPECT_TRUE(is_ours(to_us(tcp, segment(22, port)))) << port;
    EXPECT_TRUE(is_ours(to_us(tcp, segment(22, port), 40))) << port << " behind IP options";
    EXPECT_FALSE(is_ours(to_us(17, segment(22, port)))) << port << " of UDP";
    EXPECT_FALSE(is_ours(in_ethernet(0x0800, in_ip(tcp, ours, other, segment(22, port))))) << port;
  }
  for (const int port : {0, 22, 4221, 4223, 60'999})
    EXPECT_FALSE(is_ours(to_us(tcp, segment(4222, static_cast<std::uint16_t>(port))))) << port;
}

TEST_F(xdp_program_test, shared_address_brings_icmp_errors_about_our_segments_only) {
  open(true);
  program_->ports().add(4222, 4222);
  const packet_bytes sent = in_ip(tcp, ours, other, segment(4222, 999));
  for (const int type : {3, 11, 12})
    EXPECT_TRUE(is_ours(to_us(icmp, icmp_about(type, sent)))) << type;
  for (const int type : {0, 8, 5, 67})
    EXPECT_FALSE(is_ours(to_us(icmp, icmp_about(type, sent)))) << type;
  const packet_bytes hosts = in_ip(tcp, ours, other, segment(22, 4222));
  EXPECT_FALSE(is_ours(to_us(icmp, icmp_about(3, hosts))));
  const packet_bytes datagram = in_ip(17, ours, other, segment(4222, 999));
  EXPECT_FALSE(is_ours(to_us(icmp, icmp_about(3, datagram))));
}

TEST_F(xdp_program_test, port_of_a_dialled_connection_is_ours_for_its_peer_alone) {
  open(true);
  constexpr std::uint32_t router = 0x0ADE0001;
  const auto judged = [this](std::uint32_t peer, std::uint16_t its_port, std::uint16_t our_port) {
    const bool is_taken =
        is_ours(in_ethernet(0x0800, in_ip(tcp, peer, ours, segment(its_port, our_port), 8)));
    const packet_bytes error = icmp_about(3, in_ip(tcp, ours, peer, segment(our_port, its_port)));
    EXPECT_EQ(is_ours(in_ethernet(0x0800, in_ip(icmp, router, ours, error))), is_taken);
    return is_taken;
  };
  const endpoint hub{ip_address::from_v4(other), 7422};
  for (const std::uint16_t port : std::array<std::uint16_t, 2>{61'000, 65'535}) {
    EXPECT_FALSE(judged(other, 7422, port));
    ASSERT_TRUE(program_->ports().claim(port, hub));
    EXPECT_FALSE(program_->ports().claim(port, {hub.address, 6222}));
    EXPECT_TRUE(judged(other, 7422, port));
    EXPECT_FALSE(judged(other, 5432, port));
    EXPECT_FALSE(judged(router, 7422, port));
    EXPECT_FALSE(judged(other, 7422, static_cast<std::uint16_t>(port - 1)));
    EXPECT_FALSE(judged(other, 7422, static_cast<std::uint16_t>(port - port_set::slots)));
    program_->ports().release(port, hub);
    EXPECT_FALSE(judged(other, 7422, port));
  }
}

TEST_F(xdp_program_test, priority_tag_is_skipped_and_a_vlan_stays_with_the_kernel) {
  const auto tagged = [](std::uint8_t high, std::uint8_t low) {
    return in_ethernet(
        0x8100, packet_bytes{high, low, 0x08, 0x00} + in_ip(tcp, other, ours, segment(1, 4222)));
  };
  for (const bool is_shared : {false, true}) {
    open(is_shared);
    program_->ports().add(4222, 4222);
    EXPECT_TRUE(is_ours(tagged(0x00, 0)));
    EXPECT_TRUE(is_ours(tagged(0xF0, 0)));
    EXPECT_FALSE(is_ours(tagged(0x60, 7)));
    EXPECT_FALSE(is_ours(tagged(0x01, 0)));
  }
}

TEST_F(xdp_program_test, kernel_gets_what_has_no_port) {
  open(true);
  program_->ports().add(0, 65'535);
  constexpr std::uint16_t more_follows = 0x2000;
  EXPECT_TRUE(is_ours(to_us(tcp, segment(1, 2), 0, more_follows)));
  EXPECT_FALSE(is_ours(to_us(tcp, segment(1, 2), 0, 185)));
  const packet_bytes whole = to_us(icmp, icmp_about(3, in_ip(tcp, ours, other, {0, 1})));
  for (std::size_t size = 14; size < whole.size(); ++size)
    EXPECT_FALSE(is_ours_as_it_is({whole.begin(), whole.begin() + static_cast<long>(size)}))
        << size;
  packet_bytes short_header = to_us(tcp, segment(1, 2));
  short_header[14] = 0x44;
  EXPECT_FALSE(is_ours(short_header));
}

/// Without CAP_PERFMON, the verifier also follows mispredicted branches. It refuses a program after
/// a million instructions, and kernels differ in how many paths they can prune before that.
TEST_F(xdp_program_test, largest_program_is_far_from_the_limit_of_the_verifier) {
  constexpr std::size_t addresses_of_a_port_max = 16;
  for (std::size_t i = 1; i < addresses_of_a_port_max; ++i)
    traffic_.more_addresses.push_back(*parse_ip("fd00::" + std::to_string(i)));
  in_child([this] {
    ASSERT_TRUE(drop_capability(CAP_PERFMON) && drop_capability(CAP_SYS_ADMIN));
    ASSERT_NO_FATAL_FAILURE(open(true));
    bpf_prog_info info{};
    ASSERT_TRUE(read_bpf_info(program_->descriptor(), info));
    EXPECT_LT(info.verified_insns, 50'000U);
  });
}

TEST_F(xdp_program_test, port_is_found_behind_ip_options_of_every_size) {
  open(true);
  program_->ports().add(4222, 4222);
  for (std::size_t outer = 0; outer <= 40; outer += 4) {
    EXPECT_TRUE(is_ours(to_us(tcp, segment(22, 4222), outer))) << outer;
    EXPECT_FALSE(is_ours(to_us(tcp, segment(4222, 22), outer))) << outer;
    for (std::size_t inner = 0; inner <= 40; inner += 4) {
      const packet_bytes sent = in_ip(tcp, ours, other, segment(4222, 999), inner);
      EXPECT_TRUE(is_ours(to_us(icmp, icmp_about(3, sent), outer))) << outer << ' ' << inner;
    }
  }
}

/// is_ours_as_it_is() compares the two judges.
TEST_F(xdp_program_test, damaged_packets_are_judged_alike_in_the_kernel_and_here) {
  open(true);
  program_->ports().add(4096, 32'767);
  const packet_bytes sent = in_ip(tcp, ours, other, segment(4222, 999));
  const std::array<packet_bytes, 3> whole{
      to_us(tcp, segment(1, 4222), 8), to_us(icmp, icmp_about(3, sent)), to_us(17, segment(1, 2))};
  random dice(7);
  unsigned taken = 0;
  for (unsigned i = 0; i < 3000; ++i) {
    packet_bytes damaged = whole[i % whole.size()];
    damaged[12 + dice.below(damaged.size() - 12)] = static_cast<std::uint8_t>(dice.next());
    damaged.resize(14 + dice.below(damaged.size() - 13));
    taken += is_ours_as_it_is(damaged) ? 1U : 0U;
  }
  EXPECT_GT(taken, 100U);
}

}  // namespace
}  // namespace wirebird::port::testing
