#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

namespace wirebird::testing {
namespace {

using namespace std::chrono_literals;

/// A link with IPv6 alone, a balancer's address, and no gateway.
class link_ipv6 : public link_test, private path_error_sink {
 protected:
  static constexpr const char* us = "fd00::10";
  static constexpr const char* peer = "fd00::20";
  static constexpr const char* our_group = "ff02::1:ff00:10";

  link_ipv6() {
    restart({.address = {ip(us), 61}, .gateway = {}, .virtual_addresses = {ip("fd01::10")}});
    link_->report_path_errors_to(*this);
  }
  void on_path_error(const path_error& error, instant) override { errors_.push_back(error); }

  static packet_bytes in(const packet_bytes& packet) {
    return ethernet(our_mac, peer_mac, type_ipv6, packet);
  }
  /// To the peer, or to the packet's group.
  static packet_bytes out(const packet_bytes& packet) {
    const mac_address group{{0x33, 0x33, packet[36], packet[37], packet[38], packet[39]}};
    return padded(ethernet(packet[24] == 0xff ? group : peer_mac, our_mac, type_ipv6, packet));
  }
  static packet_bytes solicit(std::string_view target) {
    return hex("8700 0000 00000000") + v6(target);
  }
  static packet_bytes solicit(std::string_view target, const mac_address& by) {
    return solicit(target) + hex("0101") + of(by);
  }
  static packet_bytes advertise(std::uint32_t flags, std::string_view target,
                                const mac_address& mac) {
    return hex("8800 0000") + be32(flags << 24) + v6(target) + hex("0201") + of(mac);
  }
  static packet_bytes our_claim() {
    return out(icmpv6(us, "ff02::1", advertise(0x20, us, our_mac)));
  }
  static packet_bytes our_report() {
    return out(ipv6("::", our_group, 0,
                    hex("3a00 05020000 0100") +
                        summed("::", our_group, hex("8300 0000 00000000") + v6(our_group)),
                    1));
  }
  frames_seen segment_to(std::string_view to) {
    link_->output({ip(us), ip(to), ip_protocol::tcp, queue_.make(hex("01020304"))}, now_);
    return sent();
  }
  void router_offers(std::string_view router, unsigned flags, unsigned seconds) {
    feed(in(icmpv6(router, "ff02::1",
                   hex("8600 0000") + be16(flags) + be16(seconds) + packet_bytes(8))));
  }
  std::string hop_to(std::string_view to) const {
    const ip_address destination = ip(to);
    const ip_address* const hop = link_->addresses().next_hop(destination, now_);
    return hop == nullptr ? "" : to_string(*hop);
  }

  std::vector<path_error> errors_;
};

TEST_F(link_ipv6, start_joins_the_group_probes_claims_and_asks_for_routers) {
  link_->announce(now_);
  EXPECT_EQ(sent(),
            (frames_seen{our_report(), out(icmpv6("::", our_group, solicit(us))), our_claim(),
                         out(icmpv6("::", "ff02::2", hex("8500 0000 00000000")))}));
  EXPECT_EQ(feed(in(icmpv6("fe80::1", "ff02::1", hex("82") + packet_bytes(23), 1))),
            frames_seen{our_report()});
}

TEST_F(link_ipv6, solicitation_is_answered_and_teaches_its_sender) {
  EXPECT_TRUE(feed(in(icmpv6(peer, our_group, solicit("fd01::10", peer_mac)))).empty());
  EXPECT_EQ(feed(in(icmpv6(peer, our_group, solicit(us, peer_mac)))),
            frames_seen{out(icmpv6(us, peer, advertise(0x60, us, our_mac)))});
  EXPECT_EQ(segment_to(peer), frames_seen{out(ipv6(us, peer, 6, hex("01020304")))});
  EXPECT_FALSE(receive(in(icmpv6(peer, us, solicit(us))), {.is_for_reading = true}));
  EXPECT_TRUE(sent().empty());
}

TEST_F(link_ipv6, segment_waits_for_its_neighbour_which_is_asked_again_later) {
  EXPECT_EQ(segment_to(peer),
            frames_seen{out(icmpv6(us, "ff02::1:ff00:20", solicit(peer, our_mac)))});
  EXPECT_EQ(feed(in(icmpv6(peer, us, advertise(0x60, peer, peer_mac)))),
            frames_seen{out(ipv6(us, peer, 6, hex("01020304")))});
  advance(net::neighbour_fresh_for);
  EXPECT_EQ(segment_to(peer).at(0), out(icmpv6(us, peer, solicit(peer, our_mac))));
}

TEST_F(link_ipv6, address_is_defended) {
  EXPECT_EQ(feed(in(icmpv6("::", our_group, solicit(us)))), frames_seen{our_claim()});
  const packet_bytes claim = in(icmpv6(us, "ff02::1", advertise(0x20, us, peer_mac)));
  EXPECT_EQ(feed(claim), frames_seen{our_claim()});
  EXPECT_EQ(dropped(claim), "arp_conflicts");
  EXPECT_EQ(link_->last_conflict().claimant, peer_mac);
}

TEST_F(link_ipv6, invalid_discovery_changes_nothing) {
  for (const packet_bytes& wrong :
       {icmpv6(peer, us, solicit(us), 254), icmpv6(peer, us, solicit("ff02::1")),
        icmpv6(peer, us, solicit(us, broadcast_mac)), icmpv6("::", us, solicit(us)),
        icmpv6("::", our_group, solicit(us, peer_mac)), icmpv6("ff02::1", us, solicit(us)),
        icmpv6(peer, us, solicit(us) + hex("0100") + of(peer_mac)),
        icmpv6(peer, us, solicit(us) + hex("0102") + of(peer_mac)),
        icmpv6(peer, "ff02::1", advertise(0x60, peer, peer_mac)),
        icmpv6(peer, us, advertise(0x60, "::ffff:10.0.0.20", peer_mac)),
        icmpv6(peer, "ff02::1", hex("86") + packet_bytes(15)),
        ipv6(peer, us, 44, hex("3a00 0000 00000007") + summed(peer, us, solicit(us)), 255)})
    EXPECT_EQ(dropped(in(wrong)), "discovery_malformed") << ::testing::PrintToString(wrong);
}

TEST_F(link_ipv6, router_is_learnt_preferred_withdrawn_and_forgotten) {
  EXPECT_EQ(hop_to("fd00:0:0:7::1"), "fd00:0:0:7::1");
  const char* const far = "fd00:0:0:8::1";
  EXPECT_EQ(hop_to(far), "");
  router_offers("fe80::1", 0, 30);
  router_offers("fe80::2", 0x18, 30);
  router_offers("fe80::3", 0x08, 0);
  EXPECT_EQ(hop_to(far), "fe80::1");
  EXPECT_EQ(hop_to("192.0.2.1"), "");
  router_offers("fe80::1", 0, 0);
  EXPECT_EQ(hop_to(far), "fe80::2");
  advance(30s);
  EXPECT_EQ(hop_to(far), "");
  restart({.address = {ip(us), 64}, .gateway = ip("fe80::9")});
  router_offers("fe80::1", 0x08, 30);
  EXPECT_EQ(hop_to(far), "fe80::9");
}

TEST_F(link_ipv6, segment_without_a_route_asks_for_a_router_once_a_second) {
  for (int second = 0; second < 2; ++second, advance(1s)) {
    EXPECT_EQ(segment_to("2001:db8::1"),
              frames_seen{out(icmpv6("::", "ff02::2", hex("8500 0000 00000000")))});
    EXPECT_TRUE(segment_to("2001:db8::1").empty());
  }
}

TEST_F(link_ipv6, forged_sources_of_our_prefix_keep_no_neighbour_out) {
  for (std::size_t i = 0; i < 2 * net::arp_resolutions.burst; ++i)
    segment_to("fd00::1:" + std::to_string(i));
  feed(in(icmpv6(peer, our_group, solicit(us, peer_mac))));
  feed(in(icmpv6(peer, us, advertise(0x40, peer, gateway_mac))));  // does not override
  EXPECT_EQ(segment_to(peer), frames_seen{out(ipv6(us, peer, 6, hex("01020304")))});
}

TEST_F(link_ipv6, source_resembles_its_peer_and_is_not_of_the_link) {
  const net::address_plan plan({.address = {ip("fe80::2"), 64},
                                .gateway = ip("fe80::1"),
                                .more_addresses = {{ip(us), 64}, {ip("2001:db8::2"), 64}}});
  EXPECT_EQ(plan.source_for(ip("2a00::1")), ip("2001:db8::2"));
  EXPECT_EQ(plan.source_for(ip("fec0::1")), ip(us));
}

TEST_F(link_ipv6, extension_headers_are_skipped_within_bounds) {
  const packet_bytes more = hex("3c00 010400000000");
  const packet_bytes end = hex("0600 010400000000 aabb");
  const auto got = receive(in(ipv6(peer, us, 0, more + more + more + end)) + packet_bytes(9));
  ASSERT_TRUE(got);
  EXPECT_EQ(got->payload.size(), 2U);
  EXPECT_EQ(got->source, ip(peer));
  for (const packet_bytes& wrong :
       {ipv6(peer, us, 0, more + more + more + more + end),
        ipv6(peer, us, 60, hex("0000 010400000000") + end),
        ipv6(peer, us, 60, hex("0600 410400000000")), ipv6(peer, us, 60, hex("0600 010500000000")),
        ipv6(peer, us, 60, hex("0601") + packet_bytes(14)),
        ipv6(peer, us, 60, hex("0601 010400000000")), ipv6(peer, us, 43, hex("0600 0001 00000000")),
        ipv6("::ffff:10.0.0.20", us, 6, {})})
    EXPECT_EQ(dropped(in(wrong)), "ipv6_malformed") << ::testing::PrintToString(wrong);
}

TEST_F(link_ipv6, wrong_addresses_are_dropped) {
  for (const char* const source : {"::", "::1", "ff02::1", us})
    EXPECT_EQ(dropped(in(ipv6(source, us, 6, {}))), "ipv6_source_wrong") << source;
  for (const char* const destination : {"fd00::11", "ff02::1", our_group})
    EXPECT_EQ(dropped(in(ipv6(peer, destination, 17, {}))), "ipv6_not_for_us") << destination;
}

TEST_F(link_ipv6, echo_and_udp_are_answered) {
  EXPECT_EQ(feed(in(icmpv6(peer, us, hex("8000 0000 12340001 aa")))),
            frames_seen{out(icmpv6(us, peer, hex("8100 0000 12340001 aa"), 64))});
  EXPECT_EQ(dropped(in(ipv6(peer, us, 58, hex("8000 0000 12340001")))), "icmp_malformed");
  const packet_bytes udp = ipv6(peer, us, 17, packet_bytes(8));
  EXPECT_EQ(feed(in(udp)), frames_seen{out(icmpv6(us, peer, hex("0104 0000 00000000") + udp, 64))});
}

TEST_F(link_ipv6, unknown_protocol_is_answered_with_the_place_of_its_number) {
  const packet_bytes plain = ipv6(peer, us, 253, packet_bytes(8));
  EXPECT_EQ(feed(in(plain)),
            frames_seen{out(icmpv6(us, peer, hex("0401 0000 00000006") + plain, 64))});
  const packet_bytes extended = ipv6(peer, us, 0, hex("3c00 010400000000 fd00 010400000000"));
  EXPECT_EQ(feed(in(extended)),
            frames_seen{out(icmpv6(us, peer, hex("0401 0000 00000030") + extended, 64))});
  EXPECT_EQ(dropped(in(ipv6(peer, us, net::ipv6_no_next_header, {}))), "ipv6_protocol_unknown");
}

TEST_F(link_ipv6, packet_too_big_reaches_tcp_unless_it_is_below_the_least_mtu) {
  const packet_bytes quoted = ipv6(us, peer, 6, hex("107e 9c40 01020304"));
  for (const std::uint32_t mtu : {1279U, 1280U})
    feed(in(icmpv6("fd00::1", us, hex("0200 0000") + be32(mtu) + quoted)));
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_EQ(errors_[0].what, path_error::kind::too_big);
  EXPECT_EQ(errors_[0].mtu, 1280U);
  EXPECT_EQ(errors_[0].remote, (endpoint{ip(peer), 40000}));
  EXPECT_EQ(errors_[0].sequence, 0x01020304U);
}

}  // namespace
}  // namespace wirebird::testing
