#include "dataplane/steering/toeplitz.hh"

#include "dataplane/base/bytes.hh"
#include "dataplane/base/random.hh"
#include "dataplane/steering/flow_director.hh"
#include "tests/sim/packets.hh"

#include <algorithm>
#include <bitset>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::steering {
namespace {

/// The key of "Verifying the RSS Hash Calculation" (Microsoft), padded with zeros.
toeplitz::key published_key() {
  const auto bytes = testing::hex(
      "6d5a56da255b0ec24167253d43a38fb0d0ca2bcbae7b30b477cb2da38030f20c6a42b73bbeac01fa");
  toeplitz::key key{};
  std::copy(bytes.begin(), bytes.end(), key.begin());
  return key;
}

struct published {
  std::string_view source;
  std::uint16_t source_port;
  std::string_view destination;
  std::uint16_t destination_port;
  std::uint32_t hash;
};

TEST(toeplitz_hash, gives_the_published_values) {
  const toeplitz hash(published_key());
  for (const published& row : {
           published{"66.9.149.187", 2794, "161.142.100.80", 1766, 0x51ccc178},
           published{"199.92.111.2", 14230, "65.69.140.83", 4739, 0xc626b0ea},
           published{"24.19.198.95", 12898, "12.22.207.184", 38024, 0x5c2b394a},
           published{"38.27.205.30", 48228, "209.142.163.6", 2217, 0xafc7327f},
           published{"153.39.163.191", 44251, "202.188.127.2", 1303, 0x10e828a2},
       }) {
    std::array<std::uint8_t, 12> input;
    store_be32(input.data(), testing::v4(row.source));
    store_be32(input.data() + 4, testing::v4(row.destination));
    store_be16(input.data() + 8, row.source_port);
    store_be16(input.data() + 10, row.destination_port);
    EXPECT_EQ(hash(input), row.hash) << row.source;
  }
}

TEST(toeplitz_hash, leads_ipv6_to_the_worker_that_a_card_chooses) {
  constexpr unsigned entries = 1U << 16;
  const flow_director director(published_key(), {}, entries, entries);
  EXPECT_EQ(director.worker_of({testing::ip("3ffe:2501:200:1fff::7"), 2794},
                               {testing::ip("3ffe:2501:200:3::1"), 1766}),
            0x40207d3dU % entries);
}

TEST(toeplitz_hash, of_a_nic_serves_only_if_its_key_and_table_reach_exactly_our_workers) {
  const auto serves = [](const toeplitz::key& key, std::vector<std::uint16_t> table) {
    return flow_director(key, {testing::ip("10.0.0.1")}, std::move(table)).serves(3, 61'000, 4000);
  };
  EXPECT_TRUE(serves(published_key(), {2, 2, 0, 1}));
  EXPECT_FALSE(serves({}, {2, 2, 0, 1}));
  EXPECT_FALSE(serves(published_key(), {0, 1, 0, 1}));
  EXPECT_FALSE(serves(published_key(), {0, 1, 2, 3}));
  EXPECT_FALSE(serves(published_key(), {}));
}

TEST(toeplitz_hash, accepts_only_keys_with_which_one_peer_reaches_every_worker) {
  constexpr unsigned workers = 64;
  random choices(1);
  unsigned accepted = 0;
  unsigned weak = 0;
  for (int round = 0; round < 300; ++round) {
    toeplitz::key key;
    for (std::uint8_t& each : key) each = static_cast<std::uint8_t>(choices.below(256));
    const flow_director director(key, {}, workers);
    bool reaches_all = true;
    for (const ip_address& address : {testing::ip("10.0.0.1"), testing::ip("fd00::1")}) {
      std::bitset<workers> accepting;
      std::bitset<workers> dialling;
      for (std::uint16_t port = 61'440; port < 63'488; port += 2) {
        accepting.set(director.worker_of({address, port}, {address, 6222}));
        dialling.set(director.worker_of({address, 6222}, {address, port}));
      }
      reaches_all = reaches_all && accepting.all() && dialling.all();
    }
    if (!reaches_all) ++weak;
    if (!toeplitz::spreads_ports(key)) continue;
    ++accepted;
    EXPECT_TRUE(reaches_all) << "round " << round;
  }
  EXPECT_GT(weak, 0U);
  EXPECT_GT(accepted, 150U);
}

}  // namespace
}  // namespace wirebird::steering
