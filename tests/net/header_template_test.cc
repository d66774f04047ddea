// A flow's cached headers give the packets that the lookups would give, whatever changes.
#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

namespace wirebird::testing {
namespace {

using namespace std::chrono_literals;

class header_templates : public link_test {
 protected:
  frames_seen send(std::string_view to, const packet_bytes& segment = hex("01020304"),
                   frame_marks marks = {}) {
    const ip_address destination = ip(to);
    const ip_address source = ip(destination.is_v4() ? "10.0.0.10" : "fd00::10");
    link_->output_with(headers_,
                       {source, destination, ip_protocol::tcp, queue_.make(segment, marks)}, now_);
    return sent();
  }
  /// returns: the Ethernet destination of the only frame that a segment causes.
  packet_bytes hop_to(std::string_view to) {
    const frames_seen frames = send(to);
    if (frames.size() != 1) return {};
    return {frames[0].begin(), frames[0].begin() + 6};
  }
  /// The router also tells its Ethernet address.
  void router_offers(std::string_view router, const mac_address& mac, unsigned lifetime) {
    const auto from_router = [&](std::string_view to, const packet_bytes& message) {
      feed(ethernet(our_mac, mac, type_ipv6, icmpv6(router, to, message)));
    };
    from_router("fd00::10", hex("8700 0000 00000000") + v6("fd00::10") + hex("0101") + of(mac));
    from_router("ff02::1", hex("8600 0000 0000") + be16(lifetime) + packet_bytes(8));
  }

 private:
  header_template headers_;
};

TEST_F(header_templates, give_the_same_ipv4_packets_as_lookups) {
  introduce("10.0.0.20", peer_mac);
  for (const std::size_t size : {2U, 1480U, 41U}) {
    packet_bytes expected = output_to("10.0.0.20", packet_bytes(size, 7)).at(0);
    packet_bytes got = send("10.0.0.20", packet_bytes(size, 7)).at(0);
    EXPECT_EQ(naive_checksum(byte_view(got).subspan(14, 20)), 0);
    EXPECT_EQ(load_be16(got.data() + 18), (load_be16(expected.data() + 18) + 1) & 0xffff);
    for (const std::size_t at : {18U, 19U, 24U, 25U}) expected[at] = got[at] = 0;
    EXPECT_EQ(got, expected);
  }
  const frames_seen offloaded = send("10.0.0.20", hex("0102"), {.offload_checksums = true});
  EXPECT_EQ(load_be16(offloaded.at(0).data() + 24), 0);
}

TEST_F(header_templates, a_scan_does_not_evict_a_gateway_that_only_handshakes_have_used) {
  const auto asks_for_us = [&](const std::string& host, const mac_address& mac) {
    feed(ethernet(broadcast_mac, mac, type_arp, arp(1, mac, host, no_mac, "10.0.0.10")));
  };
  for (const bool is_known : {false, true}) {
    restart({.address = {ip("10.0.0.10"), 8}, .gateway = ip("10.0.0.1")});
    if (is_known) asks_for_us("10.0.0.1", gateway_mac);
    header_template once{.is_transient = true};
    link_->output_with(
        once, {ip("10.0.0.10"), ip("192.0.2.1"), ip_protocol::tcp, queue_.make(hex("0102"))}, now_);
    answer("10.0.0.1", gateway_mac);
    for (std::uint32_t host = 0; host < net::neighbours_max; ++host)
      asks_for_us(to_string(ip_address::from_v4(0x0a010000U + host)), peer_mac);
    EXPECT_EQ(counts().neighbours_evicted.value(), 1U);
    EXPECT_NE(output_to("192.0.2.1").at(0), asks_for("10.0.0.1"));
  }
}

TEST_F(header_templates, let_a_quiet_flow_overtake_a_full_port_without_starving_others) {
  introduce("10.0.0.20", peer_mac);
  header_template quiet;
  header_template busy;
  header_template unknown;
  const auto put = [&](header_template& flow, std::string_view labels) {
    for (const char label : labels)
      link_->output_with(flow,
                         {ip("10.0.0.10"), ip("10.0.0.20"), ip_protocol::tcp,
                          queue_.make(packet_bytes(40, static_cast<std::uint8_t>(label)))},
                         now_);
  };
  const auto take = [&](std::size_t count) {
    queue_.accept_only(count);
    link_->flush();
    std::string labels;
    for (const packet_bytes& each : queue_.take_sent()) labels += static_cast<char>(each.back());
    return labels;
  };
  put(quiet, "1");
  put(busy, "abc");
  EXPECT_EQ(take(2), "1a");
  put(busy, "d");
  put(unknown, "r");
  put(quiet, "23");
  EXPECT_EQ(take(1), "2");
  EXPECT_EQ(take(2), "3b");
  put(quiet, std::string(64, '4'));
  EXPECT_EQ(take(64), std::string(64, '4'));
  put(quiet, "5");
  EXPECT_EQ(take(1), "c");
  put(quiet, "6");
  EXPECT_EQ(take(10), "dr56");
}

TEST_F(header_templates, do_not_let_a_packet_exceed_the_mtu) {
  introduce("10.0.0.20", peer_mac);
  EXPECT_EQ(send("10.0.0.20", packet_bytes(1480)).size(), 1U);
  EXPECT_TRUE(send("10.0.0.20", packet_bytes(1481)).empty());
  EXPECT_EQ(counts().output_too_big.value(), 1U);
}

TEST_F(header_templates, wait_for_a_gateway_and_follow_it_when_it_moves) {
  EXPECT_EQ(send("203.0.113.9"), frames_seen{asks_for("10.0.0.1")});
  EXPECT_EQ(answer("10.0.0.1", gateway_mac).size(), 1U);
  EXPECT_EQ(hop_to("203.0.113.9"), of(gateway_mac));
  answer("10.0.0.1", peer_mac);
  EXPECT_EQ(hop_to("203.0.113.9"), of(peer_mac));
}

TEST_F(header_templates, let_an_old_neighbour_be_probed_and_then_forgotten) {
  introduce("10.0.0.20", peer_mac);
  advance(net::neighbour_fresh_for - 1ms);
  EXPECT_EQ(hop_to("10.0.0.20"), of(peer_mac));
  advance(1ms);
  EXPECT_EQ(send("10.0.0.20").at(0), asks_for("10.0.0.20", peer_mac));
  for (;;) {
    advance(70ms);
    if (counts().neighbours_unreachable.value() > 0) break;
    ASSERT_EQ(hop_to("10.0.0.20"), of(peer_mac));
  }
  EXPECT_EQ(send("10.0.0.20"), frames_seen{asks_for("10.0.0.20")});
}

TEST_F(header_templates, follow_an_ipv6_router_that_is_replaced_withdrawn_or_expired) {
  restart({.address = {ip("fd00::10"), 64}, .gateway = {}});
  const char* const far = "2001:db8::1";
  const packet_bytes routers = hex("333300000002");
  router_offers("fe80::1", gateway_mac, 30);
  EXPECT_EQ(send(far, packet_bytes(99)),
            frames_seen{ethernet(gateway_mac, our_mac, type_ipv6,
                                 ipv6("fd00::10", far, 6, packet_bytes(99)))});
  router_offers("fe80::2", peer_mac, 30);
  EXPECT_EQ(hop_to(far), of(peer_mac));
  router_offers("fe80::2", peer_mac, 0);
  EXPECT_EQ(hop_to(far), of(gateway_mac));
  router_offers("fe80::1", gateway_mac, 0);
  EXPECT_EQ(hop_to(far), routers);
  router_offers("fe80::1", gateway_mac, 5);
  advance(5s - 1ms);
  EXPECT_EQ(hop_to(far), of(gateway_mac));
  advance(1ms);
  EXPECT_EQ(hop_to(far), routers);
}

}  // namespace
}  // namespace wirebird::testing
