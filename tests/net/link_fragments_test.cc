#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

#include <algorithm>
#include <array>

namespace wirebird::testing {
namespace {

/// The parameter is the version of IP.
class link_fragments : public link_test, public ::testing::WithParamInterface<int> {
 protected:
  static constexpr bool last = true;

  link_fragments() {
    net::link_options options = usual_options();
    options.more_addresses = {{ip("fd00::10"), 64}};
    restart(options);
  }

  static packet_bytes text(unsigned from, unsigned to) {
    packet_bytes bytes;
    for (unsigned i = from; i < to; ++i) bytes.push_back(static_cast<std::uint8_t>(i % 251));
    return bytes;
  }
  /// Bytes [from, to) of the packet of one host.
  static packet_bytes piece(unsigned from, unsigned to, bool is_last = false,
                            std::size_t host = 20) {
    if (GetParam() == 6)
      return ethernet(
          our_mac, peer_mac, type_ipv6,
          ipv6("fd00::" + std::to_string(host), "fd00::10", 44,
               hex("0600") + be16(from | (is_last ? 0 : 1)) + be32(7) + text(from, to)));
    return ethernet(
        our_mac, peer_mac, type_ipv4,
        ipv4({"10.0.0." + std::to_string(host), "10.0.0.10", 6, from / 8 | (is_last ? 0 : 0x2000)},
             text(from, to)));
  }
  /// returns: the segment that TCP gets; no bytes without one.
  packet_bytes segment_after(const packet_bytes& bytes) {
    const auto got = receive(padded(bytes), {.checksums_verified = true});
    if (!got) return {};
    EXPECT_FALSE(got->payload.marks().checksums_verified) << "no port has seen the whole";
    return {got->payload.bytes().begin(), got->payload.bytes().end()};
  }
};

TEST_P(link_fragments, keep_the_congestion_mark_of_any_fragment) {
  for (std::size_t round = 0; round <= net::reassemblies_max; ++round) {
    packet_bytes first = piece(0, 8);
    if (round == 0) first[15] = GetParam() == 6 ? 0x30 : 0x03;
    EXPECT_TRUE(segment_after(first).empty());
    const auto whole = receive(piece(8, 100, last));
    ASSERT_TRUE(whole);
    EXPECT_EQ(whole->ecn, round == 0 ? ecn_field::ce : ecn_field::not_ect);
  }
}

TEST_P(link_fragments, come_together_in_any_order_and_repeated) {
  std::array pieces{piece(0, 8), piece(8, 560), piece(560, 1456), piece(1456, 1459, last)};
  std::ranges::sort(pieces);
  do {
    for (const std::size_t i : {0U, 1U, 0U, 2U, 2U})
      EXPECT_EQ(dropped(pieces[i]), "fragments_kept");
    EXPECT_EQ(pool_.in_use(), 0U);
    EXPECT_EQ(segment_after(pieces[3]), text(0, 1459));
  } while (std::next_permutation(pieces.begin(), pieces.end()));
}

TEST_P(link_fragments, that_contradict_each_other_drop_their_packet) {
  packet_bytes rewritten = piece(16, 32);
  rewritten.back() ^= 1;
  for (const packet_bytes& wrong : {rewritten, piece(8, 24), piece(24, 40), piece(48, 56),
                                    piece(8, 16, last), piece(48, 50, last)}) {
    advance(net::reassembly_time_max);
    feed(piece(16, 32));
    feed(piece(40, 44, last));
    EXPECT_EQ(dropped(wrong), "fragments_refusedreassemblies_given_up");
    feed(piece(0, 16));
    feed(piece(32, 40));
  }
}

TEST_P(link_fragments, that_are_empty_uneven_or_beyond_the_mtu_are_refused) {
  for (const packet_bytes& wrong :
       {piece(8, 8), piece(0, 9), piece(1496, 1501, last), piece(65528, 66000, last)})
    EXPECT_EQ(dropped(wrong), "fragments_refused");
}

TEST_P(link_fragments, wait_for_a_limited_time) {
  feed(piece(0, 8));
  advance(net::reassembly_time_max);
  EXPECT_TRUE(segment_after(piece(8, 9, last)).empty());
}

TEST_P(link_fragments, of_many_hosts_stay_apart_and_push_out_the_oldest) {
  for (std::size_t i = 0; i <= net::reassemblies_max; ++i) feed(piece(0, 8, !last, 20 + i));
  EXPECT_EQ(counts().reassemblies_given_up.value(), 1U);
  for (std::size_t i = 1; i <= net::reassemblies_max; ++i)
    EXPECT_EQ(segment_after(piece(8, 9, last, 20 + i)), text(0, 9));
  EXPECT_TRUE(segment_after(piece(8, 9, last)).empty());
}

INSTANTIATE_TEST_SUITE_P(ip, link_fragments, ::testing::Values(4, 6));

}  // namespace
}  // namespace wirebird::testing
