// What a filtered capture records besides the packets that match.
#include "dataplane/worker/capture_filter.hh"

#include "dataplane/net/address_plan.hh"
#include "tests/sim/packets.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::testing {
namespace {

class filtered_capture : public ::testing::Test {
 protected:
  static packet_bytes framed(unsigned type, const packet_bytes& packet) {
    return ethernet(broadcast_mac, {}, type, packet);
  }
  static packet_bytes v6(std::string_view text) {
    const ip_address address = ip(text);
    return {address.octets.begin(), address.octets.end()};
  }
  static packet_bytes ipv6(std::string_view from, std::string_view to, unsigned protocol,
                           const packet_bytes& payload) {
    return be32(0x60000000) + be16(static_cast<unsigned>(payload.size())) +
           be16(protocol << 8 | 255) + v6(from) + v6(to) + payload;
  }
  static packet_bytes ports(unsigned from, unsigned to) { return be16(from) + be16(to) + be32(1); }
  /// From the router, about a segment from our port 4222.
  static packet_bytes error_about(std::string_view client, unsigned type = 3) {
    const packet_bytes quote = ipv4({"10.0.0.10", client}, ports(4222, 40000));
    return framed(0x0800, ipv4({"10.0.0.1", "10.0.0.10", 1}, icmp(type, 4, 1000, quote)));
  }
  static packet_bytes too_big_for(std::string_view client) {
    return discovery("fe80::1", "fd00::10",
                     hex("0200 0000 00000500") + ipv6("fd00::10", client, 6, ports(4222, 40000)));
  }
  static packet_bytes asks(std::string_view sender, std::string_view target) {
    return framed(0x0806, arp(1, {}, sender, {}, target));
  }
  static packet_bytes discovery(std::string_view from, std::string_view to,
                                const packet_bytes& message) {
    return framed(0x86dd, ipv6(from, to, 58, message));
  }
  static packet_bytes solicits(std::string_view from, std::string_view target) {
    return discovery(from, "ff02::1:ff00:1", hex("8700 0000 00000000") + v6(target));
  }
  static packet_bytes advertises(std::string_view target, std::string_view to) {
    return discovery("fe80::9", to, hex("8800 0000 60000000") + v6(target));
  }
  /// An empty `address` stands for none.
  bool records(std::string_view address, std::uint16_t port, const packet_bytes& frame) const {
    const worker::capture_filter filter{parse_ip(address), port};
    return filter.wants(frame) || filter.wants_resolution(frame, plan_, {});
  }

 private:
  const net::address_plan plan_{{.address = {ip("10.0.0.10"), 24},
                                 .gateway = ip("10.0.0.1"),
                                 .more_addresses = {{ip("fd00::10"), 64}},
                                 .other_gateway = ip("fe80::1")}};
};

TEST_F(filtered_capture, has_the_icmp_errors_about_its_packets) {
  for (const unsigned type : {3U, 5U, 11U, 12U})
    EXPECT_TRUE(records("10.9.0.5", 40000, error_about("10.9.0.5", type))) << type;
  EXPECT_TRUE(records("", 4222, error_about("10.9.0.5")));
  EXPECT_FALSE(records("10.9.0.5", 40001, error_about("10.9.0.5")));
  EXPECT_FALSE(records("10.9.0.5", 0, error_about("10.9.0.6")));
  EXPECT_FALSE(records("10.9.0.5", 0, error_about("10.9.0.5", 8))) << "an echo quotes nothing";
  EXPECT_TRUE(records("fd09::5", 4222, too_big_for("fd09::5")));
  EXPECT_FALSE(records("fd09::5", 4222, too_big_for("fd09::6")));
}

TEST_F(filtered_capture, has_the_arp_of_a_neighbour) {
  EXPECT_TRUE(records("10.0.0.20", 4222, asks("10.0.0.20", "10.0.0.10")));
  EXPECT_TRUE(records("10.0.0.20", 4222, asks("10.0.0.10", "10.0.0.20")));
  EXPECT_TRUE(records("10.0.0.20", 4222, asks("10.0.0.20", "10.0.0.20")));
  EXPECT_TRUE(records("10.0.0.20", 4222, asks("10.0.0.10", "10.0.0.10")));
  EXPECT_FALSE(records("10.0.0.20", 4222, asks("10.0.0.20", "10.0.0.21")));
  EXPECT_FALSE(records("10.0.0.20", 4222, asks("10.0.0.10", "10.0.0.1")));
}

TEST_F(filtered_capture, has_the_resolution_of_the_gateway_of_a_distant_peer) {
  EXPECT_TRUE(records("10.9.0.5", 0, asks("10.0.0.10", "10.0.0.1")));
  EXPECT_FALSE(records("10.9.0.5", 0, asks("10.0.0.1", "10.0.0.20")));
  EXPECT_FALSE(records("10.9.0.5", 0, asks("10.0.0.10", "10.0.0.20")));
  EXPECT_TRUE(records("fd09::5", 0, solicits("fd00::10", "fe80::1")));
  EXPECT_TRUE(records("fd09::5", 0, advertises("fe80::1", "fd00::10")));
  EXPECT_TRUE(records("fd09::5", 0, advertises("fe80::1", "ff02::1")));
  EXPECT_FALSE(records("fd09::5", 0, solicits("fd00::10", "fd00::20")));
  const packet_bytes offer = discovery("fe80::2", "ff02::1", hex("86") + packet_bytes(15));
  EXPECT_TRUE(records("fd09::5", 0, offer));
  EXPECT_FALSE(records("fd00::20", 0, offer));
  EXPECT_FALSE(records("10.9.0.5", 0, offer));
}

TEST_F(filtered_capture, without_a_peer_has_all_resolution_that_involves_us) {
  for (const std::string_view address : {"", "10.0.0.10"}) {
    EXPECT_TRUE(records(address, 4222, asks("10.0.0.20", "10.0.0.10")));
    EXPECT_FALSE(records(address, 4222, asks("10.0.0.20", "10.0.0.21")));
  }
}

TEST_F(filtered_capture, looks_behind_a_priority_tag) {
  const packet_bytes segment = be16(0x0800) + ipv4({"10.9.0.5", "10.0.0.10"}, ports(40000, 4222));
  EXPECT_TRUE(records("10.9.0.5", 4222, framed(0x8100, be16(0xa000) + segment)));
  EXPECT_FALSE(records("10.9.0.5", 4222, framed(0x8100, be16(7) + segment)));
}

TEST_F(filtered_capture, reads_nothing_beyond_a_cut_frame) {
  const auto shortest = [this](std::string_view address, const packet_bytes& frame) {
    auto end = frame.begin();
    while (end != frame.end() && !records(address, 4222, {frame.begin(), end})) ++end;
    return end - frame.begin();
  };
  EXPECT_EQ(shortest("10.9.0.5", error_about("10.9.0.5")), 14 + 20 + 8 + 20 + 4);
  EXPECT_EQ(shortest("fd09::5", too_big_for("fd09::5")), 14 + 40 + 8 + 40 + 4);
  EXPECT_EQ(shortest("fd09::5", solicits("fd00::10", "fe80::1") + be32(0)), 14 + 40 + 24);
  EXPECT_EQ(shortest("10.9.0.5", asks("10.0.0.10", "10.0.0.1") + be32(0)), 14 + 28);
}

}  // namespace
}  // namespace wirebird::testing
