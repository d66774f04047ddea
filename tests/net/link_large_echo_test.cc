// Echo requests that arrive in fragments.
#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace wirebird::testing {
namespace {

/// The parameter is the version of IP.
class link_large_echo : public link_test, public ::testing::WithParamInterface<int> {
 protected:
  link_large_echo() {
    net::link_options options = usual_options();
    options.more_addresses = {{ip("fd00::10"), 64}};
    restart(options);
  }

  static bool is_v4() { return GetParam() == 4; }
  static packet_bytes echo(bool is_reply, std::size_t size, std::size_t modulus = 251) {
    packet_bytes body(size);
    for (std::size_t i = 0; i < size; ++i) body[i] = static_cast<std::uint8_t>(i % modulus);
    if (is_v4()) return icmp(is_reply ? 0 : 8, 0, 0, body);
    return summed("fd00::20", "fd00::10", hex(is_reply ? "81" : "80") + packet_bytes(7) + body);
  }
  /// returns: the frames of the answer.
  frames_seen ping(const packet_bytes& message) {
    constexpr std::size_t step = 1000;
    frames_seen answer;
    for (std::size_t at = 0; at < message.size(); at += step) {
      const byte_view part = byte_view(message).subspan(at, std::min(step, message.size() - at));
      const packet_bytes bytes(part.begin(), part.end());
      const auto offset = static_cast<unsigned>(at);
      const unsigned more = at + step < message.size() ? 1 : 0;
      answer = feed(
          is_v4() ? ethernet(our_mac, peer_mac, type_ipv4,
                             ipv4({"10.0.0.20", "10.0.0.10", 1, offset / 8 | more << 13}, bytes))
                  : ethernet(our_mac, peer_mac, type_ipv6,
                             ipv6("fd00::20", "fd00::10", 44,
                                  hex("3a00") + be16(offset | more) + be32(7) + bytes)));
    }
    return answer;
  }
  /// Checks the headers of the fragments. returns: their message.
  static packet_bytes joined(const frames_seen& frames) {
    packet_bytes message;
    for (const packet_bytes& frame : frames) {
      const byte_view packet = byte_view(frame).subspan(net::ethernet_header_bytes);
      const bool has_more = &frame != &frames.back();
      byte_view part;
      if (is_v4()) {
        const auto view = net::ipv4_view::of(packet).value();
        EXPECT_TRUE(view.checksum_holds() && !view.dont_fragment() && packet.size() <= 1500);
        EXPECT_EQ(view.identification(), load_be16(frames[0].data() + 18));
        EXPECT_EQ(view.more_fragments(), has_more);
        EXPECT_EQ(view.fragment_offset() * std::size_t{8}, message.size());
        part = view.payload();
      } else {
        const auto view = net::parse_ipv6(packet).value();
        EXPECT_TRUE(view.protocol == 58 && packet.size() <= net::ipv6_mtu_min);
        EXPECT_EQ(view.has_fragment_header, frames.size() > 1);
        EXPECT_EQ(view.more_fragments, has_more);
        EXPECT_EQ(std::size_t{view.fragment_offset}, message.size());
        part = view.payload;
      }
      message.insert(message.end(), part.begin(), part.end());
    }
    return message;
  }
};

TEST_P(link_large_echo, of_any_size_returns_whole) {
  for (const std::size_t size : {1000U, 1224U, 1225U, 1472U, 1473U, 2952U, 3000U, 65'507U})
    EXPECT_EQ(joined(ping(echo(false, size))), echo(true, size)) << size;
  EXPECT_EQ(joined(ping(echo(false, 3000, 1))), echo(true, 3000, 1)) << "only zeros";
}

TEST_P(link_large_echo, that_is_damaged_or_too_large_gets_no_answer) {
  packet_bytes damaged = echo(false, 3000);
  damaged.back() ^= 1;
  EXPECT_TRUE(ping(damaged).empty());
  EXPECT_EQ(counts().icmp_malformed.value(), 1U);
  EXPECT_TRUE(ping(echo(true, 60'000)).empty());
  EXPECT_TRUE(ping(echo(false, is_v4() ? 65'508 : 65'528)).empty());
}

TEST_P(link_large_echo, counts_each_fragment_against_the_rate) {
  std::size_t frames = 0;
  for (int i = 0; i < 6; ++i) frames += ping(echo(false, 60'000)).size();
  EXPECT_LE(frames, net::icmp_echoes.burst);
  EXPECT_EQ(counts().icmp_echo_rate_limited.value(), 2U);
}

INSTANTIATE_TEST_SUITE_P(ip, link_large_echo, ::testing::Values(4, 6));

}  // namespace
}  // namespace wirebird::testing
