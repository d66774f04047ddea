#include "dataplane/net/gateway_watch.hh"

#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::testing {
namespace {

using namespace std::chrono_literals;

class watching_gateways : public link_test, private net::gateway_observer {
 protected:
  using reports = std::vector<std::string>;

  void watch(const net::link_options& options) {
    restart(options);
    link_->watch_gateways(timers_, *this, now_);
  }
  void on_gateway_changed(const net::watched_gateway& one) noexcept override {
    reports_.push_back(to_string(one.address) +
                       (one.state == net::gateway_state::silent ? " silent" : " answers"));
  }
  /// returns: the reports since the last call.
  reports after(int seconds) {
    for (int i = 0; i < seconds; ++i) advance(1s);
    return std::exchange(reports_, {});
  }
  void from_router(std::string_view router, std::string_view to, const packet_bytes& message) {
    feed(ethernet(our_mac, gateway_mac, type_ipv6, icmpv6(router, to, message)));
  }
  void advertise_router(std::string_view router, unsigned seconds) {
    from_router(router, "ff02::1", hex("8600 0000 0000") + be16(seconds) + packet_bytes(8));
  }
  void answer_as_router(std::string_view router) {
    from_router(router, "fd00::10",
                hex("8800 0000 e0000000") + v6(router) + hex("0201") + of(gateway_mac));
  }

 private:
  reports reports_;
};

TEST_F(watching_gateways, a_failure_without_any_traffic_is_reported_once_and_so_is_its_end) {
  watch(usual_options());
  EXPECT_EQ(advance(2s), frames_seen{asks_for("10.0.0.1")});
  answer("10.0.0.1", gateway_mac);
  EXPECT_TRUE(advance(9s).empty());
  EXPECT_EQ(advance(1s), frames_seen{asks_for("10.0.0.1", gateway_mac)});
  EXPECT_EQ(advance(1s), frames_seen{asks_for("10.0.0.1")});
  EXPECT_EQ(after(3), reports{});
  EXPECT_EQ(after(1), reports{"10.0.0.1 silent"});
  EXPECT_EQ(after(3600), reports{});
  feed(ethernet(broadcast_mac, gateway_mac, type_arp,
                arp(1, gateway_mac, "10.0.0.1", no_mac, "10.0.0.10")));
  EXPECT_EQ(after(0), reports{}) << "its question does not show that it hears us";
  EXPECT_EQ(advance(3s), frames_seen{asks_for("10.0.0.1")});
  answer("10.0.0.1", peer_mac);
  EXPECT_EQ(after(0), reports{"10.0.0.1 answers"});
  EXPECT_EQ(link_->gateways()[0].mac, peer_mac);
}

TEST_F(watching_gateways, a_few_lost_probes_are_not_reported) {
  watch(usual_options());
  for (int i = 0; i < 10; ++i) {
    answer("10.0.0.1", gateway_mac);
    EXPECT_EQ(after(14), reports{});
  }
}

TEST_F(watching_gateways, each_gateway_of_a_route_is_watched_once) {
  net::link_options options = usual_options();
  options.routes = {{{ip("10.1.0.0"), 16}, ip("10.0.0.2")}, {{ip("10.2.0.0"), 16}, ip("10.0.0.2")}};
  options.learned_routes = {{{ip("10.3.0.0"), 16}, {}, route_kind::unreachable}};
  watch(options);
  answer("10.0.0.1", gateway_mac);
  EXPECT_EQ(after(10), reports{"10.0.0.2 silent"});
  EXPECT_EQ(link_->gateways().size(), 2U);
}

TEST_F(watching_gateways, an_advertised_router_is_reported_after_the_routing_has_given_it_up) {
  watch({.address = {ip("fd00::10"), 64}, .gateway = {}});
  advertise_router("fe80::1", 9);
  answer_as_router("fe80::1");
  EXPECT_EQ(after(15), reports{"fe80::1 silent"});
  EXPECT_EQ(link_->addresses().next_hop(ip("fd09::5"), now_), nullptr);
  answer_as_router("fe80::1");
  EXPECT_EQ(after(0), reports{"fe80::1 answers"});
  after(620);
  EXPECT_TRUE(link_->gateways().empty());
}

TEST_F(watching_gateways, a_dead_router_is_reported_although_another_one_takes_over) {
  watch({.address = {ip("fd00::10"), 64}, .gateway = {}});
  advertise_router("fe80::1", 1800);
  advertise_router("fe80::2", 1800);
  answer_as_router("fe80::1");
  reports seen;
  for (int second = 0; second < 60; ++second) {
    answer_as_router("fe80::2");
    for (std::string& each : after(1)) seen.push_back(std::move(each));
  }
  EXPECT_EQ(seen, reports{"fe80::1 silent"});
  EXPECT_EQ(link_->gateways()[0].state, net::gateway_state::silent);
  const ip_address client = ip("fd09::5");
  const ip_address* const hop = link_->addresses().next_hop(client, now_);
  ASSERT_NE(hop, nullptr);
  EXPECT_EQ(*hop, ip("fe80::2"));
}

TEST_F(watching_gateways, routers_may_withdraw_and_their_number_is_bounded) {
  watch({.address = {ip("fd00::10"), 64}, .gateway = {}});
  advertise_router("fe80::1", 1800);
  advertise_router("fe80::1", 0);
  EXPECT_EQ(after(60), reports{});
  for (int i = 1; i < 100; ++i) advertise_router("fe80::" + std::to_string(i), 1800);
  EXPECT_EQ(link_->gateways().size(), net::gateway_watch::advertised_max);
}

}  // namespace
}  // namespace wirebird::testing
