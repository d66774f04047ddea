#include "dataplane/base/checksum.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/port/host/frame_sorter.hh"
#include "dataplane/port/offload/coalescer.hh"
#include "dataplane/port/offload/segment_cutter.hh"
#include "dataplane/port/offload/segmenter.hh"
#include "dataplane/port/tap/tap_queue.hh"
#include "tests/port/child.hh"
#include "tests/port/kernel_side.hh"
#include "tests/port/open_port.hh"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <numeric>
#include <optional>
#include <random>
#include <vector>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::port::testing {
namespace {

using octets = std::vector<std::uint8_t>;

/// Consecutive segments of one connection, over IPv6 if the parameter says so.
class large_segments : public ::testing::TestWithParam<bool> {
 protected:
  static std::uint32_t tcp_at() { return GetParam() ? 54 : 34; }
  static std::uint32_t payload_at() { return tcp_at() + 32; }

  /// As a wire carries them. Sequence numbers wrap within the second; the last has PSH.
  static std::vector<octets> on_wire(const std::vector<std::uint32_t>& payloads) {
    std::vector<octets> all;
    std::uint32_t sequence = 0U - 2000;
    for (const std::uint32_t payload : payloads) {
      octets one(payload_at() + payload, 2);
      write_ip(one, static_cast<std::uint16_t>(all.size()));
      store_be32(&one[tcp_at() + 4], sequence);
      store_be16(&one[tcp_at() + 12], all.size() + 1 == payloads.size() ? 0x8018 : 0x8010);
      store_be32(&one[tcp_at() + 20], 0x0101080a);  // timestamps
      std::iota(one.begin() + payload_at(), one.end(), static_cast<std::uint8_t>(all.size()));
      set_tcp_checksum(one);
      sequence += payload;
      all.push_back(one);
    }
    return all;
  }

  static void set_tcp_checksum(octets& one) {
    // The pseudo header: protocol and length, and the addresses right in front of the segment.
    octets summed{0, 6, 0, 0};
    store_be16(&summed[2], static_cast<std::uint16_t>(one.size() - tcp_at()));
    store_be16(&one[tcp_at() + 16], 0);
    const byte_view from_addresses = byte_view(one).subspan(GetParam() ? 22 : 26);
    store_be16(&one[tcp_at() + 16],
               checksum_finish(checksum_add(checksum_add(0, summed), from_addresses)));
  }

  static frame frame_with(frame_pool& pool, byte_view bytes) {
    frame one = pool.take();
    std::ranges::copy(bytes, one.append(static_cast<std::uint32_t>(bytes.size())).begin());
    return one;
  }

  static octets payload_of(const std::vector<octets>& segments) {
    octets all;
    for (const octets& each : segments)
      all.insert(all.end(), each.begin() + payload_at(), each.end());
    return all;
  }
  static octets payload_of(const std::vector<frame>& frames) {
    octets all;
    for (const frame& one : frames) {
      all.insert(all.end(), one.bytes().begin() + payload_at(), one.bytes().end());
      for (const slice& piece : one.attached())
        all.insert(all.end(), piece.bytes().begin(), piece.bytes().end());
    }
    return all;
  }

  /// The segments as one large segment from TCP, with its payload in pieces of 1000 bytes.
  frame leaving(frame_pool& pool, const std::vector<octets>& segments) {
    frame large = frame_with(pool, on_wire({0}).front());
    large.marks() = {.offload_checksums = true, .segment_bytes = 1400};
    const octets payload = payload_of(segments);
    for (byte_view rest = payload; !rest.empty();) {
      const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(rest.size(), 1000));
      buffer* const block = memory_.take(size);
      std::ranges::copy(rest.first(size), block->bytes);
      large.attach(slice(*block, block->bytes, size));
      rest = rest.subspan(size);
    }
    return large;
  }

  /// Whether the byte belongs to a checksum or to IPv4's identification.
  static bool is_set_anew(std::size_t at) {
    const std::size_t word = at / 2 * 2;
    return word == tcp_at() + 16 || (!GetParam() && (word == 18 || word == 24));
  }

  static void expect_same_segment(byte_view got, const octets& wanted) {
    ASSERT_EQ(got.size(), wanted.size());
    EXPECT_TRUE(has_good_ip_header(got));
    for (std::size_t at = 0; at < got.size(); ++at)
      ASSERT_TRUE(got[at] == wanted[at] || is_set_anew(at)) << at;
  }

  /// What the coalescer makes of one burst. `verified`: the NIC has checked the checksums.
  std::vector<frame> coalesced(const std::vector<octets>& segments, bool verified = false) {
    coalescer merger(&memory_, pool_);
    if (sorter_) merger.leave_to_kernel(*sorter_);
    std::vector<frame> burst;
    for (const octets& each : segments) {
      burst.push_back(frame_with(pool_, each));
      burst.back().marks().checksums_verified = verified;
      burst.resize(merger.add(burst, burst.size() - 1));
    }
    merger.finish(burst);
    return burst;
  }

  /// Pure ACKs with these numbers.
  static std::vector<octets> acks(const std::vector<std::uint32_t>& numbers) {
    std::vector<octets> all;
    for (const std::uint32_t number : numbers) {
      store_be32(&all.emplace_back(on_wire({0}).front())[tcp_at() + 8], number);
      set_tcp_checksum(all.back());
    }
    return all;
  }

  /// What a TAP queue makes of a large segment. A pair of sockets plays the device.
  std::vector<frame> arrive(const octets& large) {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    const virtio_header header{virtio_header::needs_checksum, 1, 0, 1400, 0, 0};
    octets packet(sizeof header + large.size());
    std::memcpy(packet.data(), &header, sizeof header);
    std::ranges::copy(large, packet.begin() + sizeof header);
    EXPECT_GT(write(ends[0], packet.data(), packet.size()), 0);
    std::vector<frame> frames(64);
    counters counts;
    frames.resize(tap_queue(ends[1], pool_, &memory_, true).receive(frames, counts));
    for (const int end : ends) close(end);
    return frames;
  }

  arena memory_{8 * arena::block_bytes_max};
  plain_frame_pool pool_{128};
  std::optional<frame_sorter> sorter_;

 private:
  static void write_ip(octets& one, std::uint16_t number) {
    one[11] = 4;  // another source than destination
    const auto size = static_cast<std::uint32_t>(one.size());
    if (GetParam()) {
      store_be32(&one[12], 0x86dd6000);
      store_be32(&one[18], (size - 54) << 16 | 0x0640);
      return;
    }
    store_be32(&one[12], 0x08004500);
    store_be32(&one[16], (size - 14) << 16 | number);
    store_be32(&one[20], 0x40004006);
    store_be16(&one[24], 0);
    store_be16(&one[24], checksum_finish(checksum_add(0, byte_view(one).subspan(14, 20))));
  }
};

TEST_P(large_segments, are_coalesced_from_consecutive_segments_up_to_a_block) {
  const std::vector<octets> segments = on_wire(std::vector<std::uint32_t>(50, 1400));
  const std::vector<frame> frames = coalesced(segments);
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].attached_bytes(), 46 * 1400U);
  EXPECT_EQ(payload_of(frames), payload_of(segments));
  EXPECT_TRUE(frames[0].marks().checksums_verified);
  expect_same_segment(frames[0].bytes(), on_wire({0, 0}).front());
  EXPECT_EQ(memory_.used_bytes(), (64 + 8) * 1024U) << "each has a block of its size";
  EXPECT_EQ(pool_.in_use(), 2U);
}

TEST_P(large_segments, are_not_made_of_a_lone_segment_or_across_a_gap) {
  EXPECT_EQ(coalesced(on_wire({1400})).front().attached_bytes(), 0U);
  const std::vector<octets> sent = on_wire({1400, 7, 1400, 1400, 33, 1400});
  const std::vector<octets> arrived{sent[0], sent[1], sent[3], sent[4], sent[2], sent[5], sent[5]};
  const std::vector<frame> frames = coalesced(arrived);
  EXPECT_EQ(frames.size(), 5U);
  EXPECT_EQ(payload_of(frames), payload_of(arrived));
}

TEST_P(large_segments, are_made_for_each_of_two_interleaved_connections) {
  std::vector<octets> arrived;
  for (const octets& each : on_wire({1400, 1400, 1400})) {
    arrived.push_back(each);
    ++arrived.emplace_back(each)[tcp_at() + 1];
  }
  const std::vector<frame> frames = coalesced(arrived, true);
  ASSERT_EQ(frames.size(), 2U);
  for (const frame& one : frames) EXPECT_EQ(one.attached_bytes(), 3 * 1400U);
}

TEST_P(large_segments, take_no_segment_with_another_header) {
  for (std::size_t at = 0; at < payload_at(); ++at) {
    std::vector<octets> segments = on_wire({1400, 1400});
    ++segments[1][at];
    const bool is_hop_limit = at == (GetParam() ? 21U : 22U);
    const bool is_flow_label = GetParam() && (at == 16 || at == 17);
    const bool is_urgent_pointer = at / 2 == (tcp_at() + 18) / 2;
    const bool matters = !is_set_anew(at) && !is_hop_limit && !is_flow_label && !is_urgent_pointer;
    EXPECT_EQ(coalesced(segments, true).size(), matters ? 2U : 1U) << at;
  }
}

TEST_P(large_segments, are_made_of_segments_that_agree_on_ece) {
  std::vector<octets> segments = on_wire({1400, 1400, 1400, 1400});
  for (const std::size_t i : {2U, 3U}) segments[i][tcp_at() + field::tcp_flags] |= tcp_flag::ece;
  const std::vector<frame> frames = coalesced(segments, true);
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_NE(frames[1].bytes()[tcp_at() + field::tcp_flags] & tcp_flag::ece, 0);
}

TEST_P(large_segments, take_no_segment_with_a_wrong_checksum) {
  for (const std::size_t damaged : {0U, 1U, 2U}) {
    std::vector<octets> segments = on_wire({1400, 1400, 1400});
    ++segments[damaged].back();
    const std::vector<frame> frames = coalesced(segments);
    ASSERT_EQ(frames.size(), damaged == 1 ? 3U : 2U);
    const frame& alone = frames[std::min<std::size_t>(damaged, 1)];
    EXPECT_EQ(alone.size(), segments[damaged].size());
    EXPECT_FALSE(alone.marks().checksums_verified);
  }
}

TEST_P(large_segments, are_not_made_without_memory_and_nothing_is_lost) {
  const std::vector<octets> segments = on_wire({1400, 1400, 1400});
  std::vector<slice> all;
  while (buffer* const block = memory_.take(arena::block_bytes_max))
    all.emplace_back(*block, block->bytes, 0);
  EXPECT_EQ(coalesced(segments).size(), 3U);
  all.pop_back();
  EXPECT_EQ(payload_of(coalesced(segments)), payload_of(segments));
  pool_.may_attach_input = false;
  EXPECT_EQ(coalesced(segments).size(), 3U);
}

TEST_P(large_segments, are_not_made_of_frames_for_the_kernel) {
  alignas(port_set::alignment) std::array<std::uint8_t, port_set::bytes> no_ports{};
  sorter_.emplace(options_for("wbo0").ours, port_set(no_ports.data()));
  EXPECT_EQ(coalesced(on_wire({1400, 1400, 1400})).size(), 3U);
}

TEST_P(large_segments, leave_the_last_of_advancing_acks_and_every_duplicate) {
  const std::vector<octets> advancing = acks({0U - 5, 10, 20});
  const std::vector<frame> last = coalesced(advancing);
  ASSERT_EQ(last.size(), 1U);
  EXPECT_TRUE(std::ranges::equal(last[0].bytes(), advancing.back()));
  EXPECT_EQ(coalesced(acks({10, 10, 10})).size(), 3U);
  EXPECT_EQ(coalesced(acks({20, 10})).size(), 2U);
  for (const std::size_t which : {0U, 1U}) {
    std::vector<octets> with_sack = acks({10, 20});
    store_be32(&with_sack[which][tcp_at() + 20], 0x0101050a);
    EXPECT_EQ(coalesced(with_sack, true).size(), 2U);
  }
  std::vector<octets> damaged = acks({10, 20});
  ++damaged[1].back();
  EXPECT_EQ(coalesced(damaged).size(), 2U);
}

TEST_P(large_segments, are_segmented_in_software_from_any_position) {
  const std::vector<octets> segments = on_wire({1400, 1400, 1400, 1});
  for (std::uint32_t skipped = 0; skipped < segments.size(); ++skipped) {
    frame large = leaving(pool_, segments);
    skip_payload(large, skipped * 1400);
    segmenter cutter(large, tcp_layout_of(large.bytes()).value());
    for (const octets& wanted : std::span(segments).subspan(skipped)) {
      ASSERT_FALSE(cutter.is_done());
      frame one = pool_.take();
      const tcp_layout layout = cutter.write_next(one);
      finish_ip_header(one.writable(), layout);
      finish_tcp_checksum(one.writable(), layout);
      expect_same_segment(one.bytes(), wanted);
      EXPECT_EQ(load_be16(&one.bytes()[tcp_at() + 16]), load_be16(&wanted[tcp_at() + 16]));
    }
    EXPECT_TRUE(cutter.is_done());
  }
}

TEST_P(large_segments, keep_their_payload_attached_when_a_tap_device_brings_them) {
  for (const std::uint32_t size : {3000U, 65'000U}) {
    const std::vector<octets> large = on_wire({size});
    const std::vector<frame> frames = arrive(large.front());
    ASSERT_EQ(frames.size(), 1U);
    expect_same_segment(frames[0].bytes(), on_wire({0}).front());
    EXPECT_LT(memory_.used_bytes(), 2 * size);
    EXPECT_EQ(payload_of(frames), payload_of(large));
  }
}

TEST_P(large_segments, arrive_in_frames_if_a_block_is_too_small_or_memory_is_scarce) {
  const octets longest = on_wire({0xffff - 52}).front();
  const std::vector<frame> cut = arrive(longest);
  ASSERT_EQ(cut.size(), 47U);
  EXPECT_EQ(cut.back().bytes().back(), longest.back());
  const octets large = on_wire({42'000}).front();
  pool_.may_attach_input = false;
  EXPECT_EQ(arrive(large).size(), 30U);
  EXPECT_EQ(payload_of(arrive(large)), payload_of({large}));
}

TEST_P(large_segments, that_are_damaged_give_whole_segments_or_none) {
  std::mt19937 dice(1);
  const octets good = on_wire({5000}).front();
  for (int round = 0; round < 5000; ++round) {
    const std::size_t size = round % 4 == 0 ? 1 + dice() % 100 : good.size();
    octets bad(good.data(), good.data() + size);
    bad[dice() % std::min<std::size_t>(size, payload_at())] = static_cast<std::uint8_t>(dice());
    for (segment_cutter cutter(bad, static_cast<std::uint32_t>(dice() % 6000));
         !cutter.is_done();) {
      frame one = pool_.take();
      cutter.cut_next(one);
      ASSERT_TRUE(tcp_layout_of(one.bytes())) << round;
    }
    for (const frame& one : arrive(bad))
      ASSERT_TRUE(one.attached().empty() || tcp_layout_of(one.bytes()).value().payload_bytes == 0)
          << round;
  }
}

// With offloads the kernel plays the NIC: it segments what it bridges to an interface without them.
TEST_P(large_segments, leave_a_tap_device_as_the_wire_would_have_had_them) {
  if (obstacle()) GTEST_SKIP() << "important: " << *obstacle();
  for (const bool offloads : {true, false})
    in_child([&] {
      ASSERT_FALSE(enter_own_network());
      const auto port = open_port(options_for(offloads ? "wbo0" : "wbo0,no_offloads"));
      for (const char* const command :
           {"link add wbo1 type veth peer name wbo2",
            "link add wbo3 up type bridge mcast_snooping 0", "link set wbo0 master wbo3",
            "link set wbo2 up", "link set wbo1 master wbo3 up"})
        ASSERT_TRUE(ip(command)) << command;
      ASSERT_EQ(
          std::system(
              "ethtool -K wbo1 tx off >/dev/null && timeout 20 sh -c 'until [ $(bridge link | "
              "grep -c forwarding) = 2 ]; do sleep 0.05; done'"),
          0);
      packet_socket wire("wbo2");
      const std::vector<octets> segments = on_wire({1400, 1400, 1400, 1});
      frame large = leaving(port->queue(0).frames(), segments);
      ASSERT_EQ(port->queue(0).send({&large, 1}), 1U);
      for (const octets& wanted : segments) {
        const octets got = wire.next();
        expect_same_segment(got, wanted);
        EXPECT_TRUE(has_good_tcp_checksum(got, tcp_layout_of(got).value()));
      }
      EXPECT_EQ(port->counts(0).sent_large.value(), offloads ? 1U : 0U);
      EXPECT_EQ(port->counts(0).sent_segmented.value(), offloads ? 0U : segments.size());
    });
}

INSTANTIATE_TEST_SUITE_P(over_either_ip, large_segments, ::testing::Bool());

}  // namespace
}  // namespace wirebird::port::testing
