// A connection follows the IPv6 routers that answer.
#include "tests/net/ipv6_packets.hh"
#include "tests/net/link_test.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::testing {
namespace {

using namespace std::chrono_literals;

/// Router N has the address fe80::N, and N as the last byte of its Ethernet address.
class link_routers : public link_test {
 protected:
  static constexpr const char* us = "fd00::10";
  static constexpr unsigned high = 0x08;
  static constexpr unsigned medium = 0;
  static constexpr unsigned low = 0x18;
  static constexpr unsigned no_router = 0;
  static constexpr duration failover_time = 20s;

  link_routers() { restart({.address = {ip(us), 64}, .gateway = {}}); }

  static std::string address_of(unsigned router) { return "fe80::" + std::to_string(router); }
  static mac_address mac_of(unsigned router) {
    return {{2, 0, 0, 0, 1, static_cast<std::uint8_t>(router)}};
  }
  void hear(unsigned router, const char* to, const packet_bytes& message) {
    EXPECT_FALSE(receive(
        ethernet(our_mac, mac_of(router), type_ipv6, icmpv6(address_of(router), to, message))));
  }
  void start_router(unsigned router, unsigned preference, unsigned lifetime = 1800) {
    is_up_.at(router) = true;
    hear(router, "ff02::1", hex("8600 0000") + be16(preference) + be16(lifetime) + packet_bytes(8));
  }

  /// Running routers answer solicitations. returns: the running router that got a segment.
  unsigned serve() {
    constexpr std::size_t protocol_at = 20;
    constexpr std::size_t target_end = 77;
    unsigned carrier = no_router;
    for (frames_seen frames = sent(); !frames.empty(); frames = sent())
      for (const packet_bytes& frame : frames) {
        if (frame[protocol_at] == 6) {
          if (is_up_.at(frame[5])) carrier = frame[5];
        } else if (frame[54] == 135 && is_up_.at(frame[target_end])) {
          const unsigned router = frame[target_end];
          hear(router, us,
               hex("8800 0000 e0000000") + v6(address_of(router)) + hex("0201") +
                   of(mac_of(router)));
        }
      }
    return carrier;
  }
  /// returns: the router that takes a segment of an existing connection.
  unsigned router_in_use() {
    link_->output_with(
        connection_, {ip(us), ip("2001:db8::1"), ip_protocol::tcp, queue_.make(hex("0102"))}, now_);
    return serve();
  }
  void pass(duration time, bool has_traffic = false) {
    for (const instant end = now_ + time; now_ < end;) {
      now_ += 100ms;
      timers_.advance(now_);
      has_traffic ? router_in_use() : serve();
    }
  }

  std::array<bool, 10> is_up_{};
  header_template connection_;
};

TEST_F(link_routers, the_backup_takes_over_and_the_preferred_one_returns_without_advertising) {
  start_router(1, high);
  start_router(2, medium);
  for (const bool has_traffic : {true, false})
    for (duration phase = 0s; phase < net::router_fresh_for; phase += 700ms) {
      pass(phase, has_traffic);
      ASSERT_EQ(router_in_use(), 1U);
      is_up_[1] = false;
      pass(failover_time, has_traffic);
      ASSERT_EQ(router_in_use(), 2U);
      is_up_[1] = true;
      pass(failover_time, has_traffic);
    }
}

TEST_F(link_routers, one_that_advertises_but_does_not_answer_stays_unused) {
  start_router(2, low);
  for (int round = 0; round < 10; ++round) {
    start_router(1, high);
    is_up_[1] = false;
    if (round > 0) {
      EXPECT_EQ(router_in_use(), 2U);
    }
    pass(7s);
  }
}

TEST_F(link_routers, a_lone_one_is_kept_through_its_silence_and_not_asked_without_traffic) {
  start_router(1, medium);
  pass(100s);
  EXPECT_EQ(counts().discovery_sent.value(), 0U);
  EXPECT_EQ(router_in_use(), 1U);
  is_up_[1] = false;
  pass(200s, true);
  is_up_[1] = true;
  pass(net::unreachable_for + net::arp_request_interval, true);
  EXPECT_EQ(router_in_use(), 1U);
}

TEST_F(link_routers, a_backup_that_appears_later_replaces_a_dead_one) {
  start_router(1, high);
  is_up_[1] = false;
  pass(100s, true);
  start_router(2, low);
  pass(failover_time, true);
  EXPECT_EQ(router_in_use(), 2U);
}

TEST_F(link_routers, after_all_have_failed_the_first_to_return_is_used) {
  start_router(1, high);
  start_router(2, medium);
  start_router(3, low);
  for (const unsigned router : {3U, 2U, 1U}) {
    is_up_.fill(false);
    pass(60s, true);
    is_up_.at(router) = true;
    pass(failover_time, true);
    EXPECT_EQ(router_in_use(), router);
  }
}

TEST_F(link_routers, a_silent_one_is_used_again_when_the_backup_has_expired) {
  start_router(1, high);
  start_router(2, medium, 30);
  is_up_[1] = false;
  pass(40s);
  is_up_[1] = true;
  EXPECT_EQ(router_in_use(), 1U);
  EXPECT_EQ(timers_.armed(), 0U);
}

TEST_F(link_routers, a_flood_of_advertisements_neither_grows_the_list_nor_displaces_a_better_one) {
  start_router(1, high);
  for (unsigned router = 10; router < 200; ++router)
    hear(router, "ff02::1", hex("8600 0000 0000 0708") + packet_bytes(8));
  EXPECT_EQ(link_->addresses().routers().all().size(), net::routers_max);
  EXPECT_EQ(router_in_use(), 1U);
}

}  // namespace
}  // namespace wirebird::testing
