#include "dataplane/base/checksum.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/port/offload/leaving_packet.hh"
#include "dataplane/port/offload/segment_cutter.hh"
#include "dataplane/port/tap/tap_queue.hh"
#include "tests/port/child.hh"
#include "tests/port/kernel_side.hh"
#include "tests/port/open_port.hh"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <numeric>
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
      std::iota(one.begin() + payload_at(), one.end(), static_cast<std::uint8_t>(all.size()));
      // The pseudo header: protocol and length, and the addresses right in front of the segment.
      octets summed{0, 6, 0, 0};
      store_be16(&summed[2], static_cast<std::uint16_t>(32 + payload));
      store_be16(&one[tcp_at() + 16], 0);
      const byte_view from_addresses = byte_view(one).subspan(GetParam() ? 22 : 26);
      store_be16(&one[tcp_at() + 16],
                 checksum_finish(checksum_add(checksum_add(0, summed), from_addresses)));
      sequence += payload;
      all.push_back(one);
    }
    return all;
  }

  /// As TCP hands them to a port that fills in checksums.
  static std::vector<frame> leaving(frame_pool& pool, const std::vector<octets>& segments) {
    std::vector<frame> frames;
    for (const octets& each : segments) {
      frame& one = frames.emplace_back(pool.take());
      std::ranges::copy(each, one.append(static_cast<std::uint32_t>(each.size())).begin());
      store_be16(&one.writable()[tcp_at() + 16], 0);
      if (!GetParam()) store_be16(&one.writable()[24], 0);
      one.marks().offload_checksums = true;
    }
    return frames;
  }

  static octets bytes_of(const leaving_packet& packet) {
    octets all;
    for (std::size_t i = 0; i < packet.parts(); ++i)
      for (const std::uint8_t byte : packet.part(i)) all.push_back(byte);
    return all;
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

  std::size_t joined(const std::vector<octets>& segments, std::size_t most = 64) {
    std::vector<frame> frames = leaving(pool_, segments);
    return leaving_packet(frames, most).frames().size();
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

TEST_P(large_segments, end_where_a_device_could_not_cut_them_back) {
  EXPECT_EQ(joined(on_wire({1400, 1400, 7, 1400})), 3U);
  EXPECT_EQ(joined(on_wire({1000, 1400})), 1U);
  EXPECT_EQ(joined(on_wire({1400, 0})), 1U);
  EXPECT_EQ(joined(on_wire({255, 255})), 1U);
  EXPECT_EQ(joined(on_wire({1400, 1400, 1400}), 2), 2U);
  EXPECT_EQ(joined(on_wire(std::vector<std::uint32_t>(50, 1400))), 46U) << "64 KiB";
}

TEST_P(large_segments, take_no_segment_with_another_header) {
  for (std::size_t at = 0; at < payload_at(); ++at) {
    std::vector<octets> segments = on_wire({1400, 1400});
    ++segments[1][at];
    EXPECT_EQ(joined(segments), is_set_anew(at) ? 2U : 1U) << at;
  }
}

TEST_P(large_segments, that_found_no_room_are_their_frames_again) {
  const std::vector<octets> segments = on_wire({1400, 1400, 5});
  std::vector<frame> frames = leaving(pool_, segments);
  leaving_packet first(frames, 64);
  const octets whole = bytes_of(first);
  first.tag(5);
  first.take_apart();
  expect_same_segment(frames[0].bytes(), segments[0]);
  EXPECT_EQ(bytes_of(leaving_packet(frames, 64)), whole);
}

TEST_P(large_segments, are_cut_into_the_segments_that_they_were_made_of) {
  const std::vector<octets> segments = on_wire({1400, 1400, 1400, 1});
  std::vector<frame> frames = leaving(pool_, segments);
  const octets whole = bytes_of(leaving_packet(frames, 64));
  segment_cutter cutter(whole, 1400);
  for (const octets& wanted : segments) {
    ASSERT_FALSE(cutter.is_done());
    frame one = pool_.take();
    cutter.cut_next(one);
    expect_same_segment(one.bytes(), wanted);
  }
  EXPECT_TRUE(cutter.is_done());
  EXPECT_TRUE(segment_cutter(whole, 0).is_done());
}

TEST_P(large_segments, keep_their_text_attached_on_the_way_in_and_out) {
  for (const std::uint32_t size : {3000U, 65'000U}) {
    const octets large = on_wire({size}).front();
    std::vector<frame> frames = arrive(large);
    ASSERT_EQ(frames.size(), 1U);
    expect_same_segment(frames[0].bytes(), on_wire({0}).front());
    EXPECT_LT(memory_.used_bytes(), 2 * size);
    frames[0].marks() = {.offload_checksums = true, .segment_bytes = 1400};
    frames[0].append(6);  // padding
    leaving_packet refused(frames, 64);
    refused.tag(5);
    refused.take_apart();
    const leaving_packet packet(frames, 64);
    EXPECT_EQ(packet.segment().payload_bytes, 1400U);
    expect_same_segment(bytes_of(packet), large);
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

// The kernel plays the card: it cuts and sums what it bridges to an interface without offloads.
TEST_P(large_segments, leave_a_tap_device_as_the_wire_would_have_had_them) {
  if (obstacle()) GTEST_SKIP() << "important: " << *obstacle();
  in_child([] {
    ASSERT_FALSE(enter_own_network());
    const auto port = open_port(options_for("wbo0"));
    for (const char* const command :
         {"link add wbo1 type veth peer name wbo2", "link add wbo3 up type bridge mcast_snooping 0",
          "link set wbo0 master wbo3", "link set wbo2 up", "link set wbo1 master wbo3 up"})
      ASSERT_TRUE(ip(command)) << command;
    ASSERT_EQ(std::system(
                  "ethtool -K wbo1 tx off >/dev/null && timeout 20 sh -c 'until [ $(bridge link | "
                  "grep -c forwarding) = 2 ]; do sleep 0.05; done'"),
              0);
    packet_socket wire("wbo2");
    const std::vector<octets> segments = on_wire({0, 33, 1400, 1400, 1400, 1});
    std::vector<frame> frames = leaving(port->queue(0).frames(), segments);
    ASSERT_EQ(port->queue(0).send(frames), frames.size());
    for (const octets& wanted : segments) EXPECT_EQ(wire.next(), wanted);
    EXPECT_EQ(port->counts(0).sent_large.value(), 1U);
    EXPECT_EQ(port->counts(0).sent.value(), segments.size());
  });
}

INSTANTIATE_TEST_SUITE_P(over_either_ip, large_segments, ::testing::Bool());

}  // namespace
}  // namespace wirebird::port::testing
