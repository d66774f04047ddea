#include "tests/net/link_test.hh"

namespace wirebird::testing {
namespace {

/// A second network, and a balancer's address in the first one.
class link_addresses : public link_test {
 protected:
  link_addresses() { restart(options()); }

  static net::link_options options() {
    net::link_options made = usual_options();
    made.more_addresses = {{ip("192.0.2.10"), 24}};
    made.virtual_addresses = {ip("10.0.0.99")};
    return made;
  }
  frames_seen is_asked(std::string_view by, std::string_view wanted) {
    return feed(ethernet(broadcast_mac, peer_mac, type_arp, arp(1, peer_mac, by, no_mac, wanted)));
  }
  static packet_bytes question(std::string_view from, std::string_view wanted) {
    return padded(
        ethernet(broadcast_mac, our_mac, type_arp, arp(1, our_mac, from, no_mac, wanted)));
  }
};

TEST_F(link_addresses, segments_to_each_address_are_delivered) {
  for (const char* const ours : {"10.0.0.10", "192.0.2.10", "10.0.0.99"}) {
    const auto got =
        receive(ethernet(our_mac, peer_mac, type_ipv4, ipv4({"203.0.113.9", ours}, hex("01"))));
    ASSERT_TRUE(got) << ours;
    EXPECT_EQ(got->destination, ip(ours));
  }
}

TEST_F(link_addresses, arp_tells_of_our_own_addresses_only) {
  link_->announce(now_);
  EXPECT_EQ(sent(), (frames_seen{question("10.0.0.10", "10.0.0.10"),
                                 question("192.0.2.10", "192.0.2.10")}));
  EXPECT_EQ(is_asked("192.0.2.20", "192.0.2.10").size(), 1U);
  EXPECT_TRUE(is_asked("10.0.0.20", "10.0.0.99").empty());
}

TEST_F(link_addresses, answer_leaves_from_the_balancers_address_and_arp_from_ours) {
  link_->output({ip("10.0.0.99"), ip("192.0.2.20"), ip_protocol::tcp, queue_.make(hex("01"))},
                now_);
  EXPECT_EQ(sent(), frames_seen{question("192.0.2.10", "192.0.2.20")});
  const frames_seen waited = answer("192.0.2.20", peer_mac);
  ASSERT_EQ(waited.size(), 1U);
  EXPECT_EQ(load_be32(waited[0].data() + 26), v4("10.0.0.99"));
}

TEST_F(link_addresses, balancer_may_use_its_address_and_no_host_may_use_ours) {
  EXPECT_TRUE(is_asked("10.0.0.99", "10.0.0.99").empty());
  EXPECT_EQ(is_asked("10.0.0.99", "10.0.0.10").size(), 1U);
  EXPECT_TRUE(
      receive(ethernet(our_mac, peer_mac, type_ipv4, ipv4({"10.0.0.99", "10.0.0.10"}, {}))));
  EXPECT_EQ(counts().arp_conflicts.value(), 0U);
  for (const char* const ours : {"10.0.0.10", "192.0.2.10"}) {
    EXPECT_EQ(is_asked(ours, ours), frames_seen{question(ours, ours)});
    EXPECT_EQ(link_->last_conflict().address, ip(ours));
  }
}

TEST_F(link_addresses, source_lies_in_the_network_of_the_peer_or_of_the_gateway) {
  net::link_options changed = options();
  changed.gateway = ip("192.0.2.1");
  const net::address_plan plan(changed);
  EXPECT_EQ(plan.source_for(ip("10.0.0.99")), ip("10.0.0.10"));
  EXPECT_EQ(plan.source_for(ip("203.0.113.9")), ip("192.0.2.10"));
  EXPECT_FALSE(plan.source_for(ip("fd00::1")));
}

TEST_F(link_addresses, longest_prefix_chooses_the_next_hop_and_the_source) {
  net::link_options routed = options();
  routed.more_addresses.push_back({ip("fd00::10"), 64});
  routed.routes = {{{ip("::"), 0}, ip("fe80::1")},
                   {{ip("10.0.0.0"), 8}, ip("10.0.0.2")},
                   {{ip("10.7.0.0"), 16}, ip("192.0.2.3")},
                   {{ip("10.0.0.128"), 25}, ip("10.0.0.4")}};
  ASSERT_EQ(net::fault_of(routed), nullptr);
  const net::address_plan plan(routed);
  using row = std::array<const char*, 3>;
  for (const auto& [to, hop, source] :
       {row{"10.8.0.1", "10.0.0.2", "10.0.0.10"}, row{"10.7.0.1", "192.0.2.3", "192.0.2.10"},
        row{"10.0.0.127", "10.0.0.127", "10.0.0.10"}, row{"10.0.0.128", "10.0.0.4", "10.0.0.10"},
        row{"203.0.113.9", "10.0.0.1", "10.0.0.10"}, row{"2001:db8::1", "fe80::1", "fd00::10"},
        row{"fe80::9", "fe80::9", "fd00::10"}}) {
    const ip_address destination = ip(to);
    EXPECT_EQ(*plan.next_hop(destination, now_), ip(hop)) << to;
    EXPECT_EQ(plan.source_for(destination), ip(source)) << to;
  }
  for (const char* const gateway : {"10.0.0.10", "10.0.0.255", "10.7.0.1"}) {
    routed.routes.back().gateway = ip(gateway);
    EXPECT_NE(net::fault_of(routed), nullptr) << gateway;
  }
}

TEST_F(link_addresses, learned_routes_apply_outside_the_configured_ones) {
  net::link_options routed = options();
  routed.routes = {{{ip("172.16.0.0"), 12}, ip("172.16.0.1")}};
  EXPECT_NE(net::fault_of(routed), nullptr);
  routed.learned_routes = {{{ip("172.16.0.1"), 32}, {}, route_kind::on_link},
                           {{ip("172.17.0.0"), 16}, ip("10.0.0.5")},
                           {{ip("172.0.0.0"), 8}, ip("198.51.100.1")},
                           {{ip("173.0.0.0"), 8}, {}, route_kind::on_link},
                           {{ip("171.0.0.0"), 8}, {}, route_kind::unreachable}};
  ASSERT_EQ(net::fault_of(routed), nullptr);
  const net::address_plan plan(routed);
  using row = std::array<const char*, 2>;
  for (const auto& [to, hop] : {row{"172.17.0.9", "172.16.0.1"}, row{"172.32.0.9", "198.51.100.1"},
                                row{"173.0.0.9", "173.0.0.9"}, row{"174.0.0.9", "10.0.0.1"}}) {
    const ip_address destination = ip(to);
    EXPECT_EQ(*plan.next_hop(destination, now_), ip(hop)) << to;
  }
  EXPECT_EQ(plan.next_hop(ip("171.0.0.9"), now_), nullptr);
}

TEST_F(link_addresses, unusable_lists_are_refused) {
  net::link_options wrong = options();
  for (const char* const text : {"10.0.0.10", "224.0.0.1", "fd00::9"}) {
    wrong.virtual_addresses = {ip(text)};
    EXPECT_NE(net::fault_of(wrong), nullptr) << text;
  }
  wrong = usual_options();
  for (std::uint32_t count = 2; count <= net::addresses_max + 1; ++count) {
    wrong.virtual_addresses.push_back(ip_address::from_v4(v4("192.0.2.0") + count));
    EXPECT_EQ(net::fault_of(wrong) == nullptr, count <= net::addresses_max);
  }
}

}  // namespace
}  // namespace wirebird::testing
