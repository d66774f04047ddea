#include "dataplane/net/neighbours.hh"

#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/net/formats/ipv4_network.hh"

#include <map>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::net {
namespace {

using namespace std::chrono_literals;

mac_address mac_number(std::uint32_t number) {
  mac_address mac{{0x02, 0, 0, 0, 0, 0}};
  store_be32(mac.octets.data() + 2, number);
  return mac;
}

/// A table with an output that only writes down, on virtual time.
class neighbours_test : public ::testing::Test, private neighbour_output {
 protected:
  void TearDown() override { EXPECT_EQ(pool_.in_use(), waiting()); }

  void request(const ip_address& wanted, const mac_address&) noexcept override {
    requested_.push_back(wanted.v4());
  }
  void transmit(frame&& packet, const mac_address& to) noexcept override {
    const frame sent = std::move(packet);
    transmitted_.push_back(to);
    EXPECT_EQ(load_be32(sent.bytes().data()), answering_) << "another neighbour's packet";
  }
  bool has_room_for_probe() const noexcept override { return has_room_; }

  static ip_address at(ipv4_address host) { return ip_address::from_v4(host); }
  void advance(duration by) {
    now_ += by;
    timers_.advance(now_);
  }
  void resolve(ipv4_address host, neighbour_use use = neighbour_use::transient) {
    frame packet = pool_.take();
    store_be32(packet.append(4).data(), host);
    table_.resolve(at(host), std::move(packet), now_, use);
  }
  /// returns: whether the host was known.
  bool answers(ipv4_address host, const mac_address& mac) {
    answering_ = host;
    return table_.update(at(host), mac, now_);
  }
  /// Each host asks for our address and then gets a packet.
  void meet(ipv4_address from, std::size_t count, neighbour_use use) {
    for (ipv4_address host = from; host < from + count; ++host) {
      table_.learn(at(host), mac_number(host), now_);
      const mac_address* const mac = table_.find(at(host), now_, use);
      ASSERT_TRUE(mac != nullptr && *mac == mac_number(host));
    }
  }
  std::size_t found_of(ipv4_address from, std::size_t count) {
    std::size_t found = 0;
    for (std::size_t i = 0; i < count; ++i)
      found += table_.find(at(static_cast<ipv4_address>(from + i)), now_) != nullptr ? 1U : 0U;
    return found;
  }
  std::size_t waiting() const { return pool_.in_use(); }

  plain_frame_pool pool_{2048};
  instant now_{std::chrono::hours(1)};
  timer_wheel timers_{now_};
  random random_{99};
  counters counts_;
  std::vector<ipv4_address> requested_;
  std::vector<mac_address> transmitted_;
  ipv4_address answering_ = 0;
  bool has_room_ = true;
  neighbours table_{*this, timers_, random_, counts_};
};

TEST_F(neighbours_test, resolves_16000_hosts_in_bursts_without_a_drop) {
  for (ipv4_address from = 0; from < 16'000; from += 500) {
    for (ipv4_address host = from; host < from + 500; ++host) resolve(host);
    for (ipv4_address host = from; host < from + 500; ++host)
      ASSERT_TRUE(answers(host, mac_number(host)));
  }
  EXPECT_EQ(transmitted_.size(), 16'000U);
  EXPECT_EQ(found_of(0, 16'000), 16'000U);
}

TEST_F(neighbours_test, no_kind_of_scan_evicts_a_neighbour_in_use) {
  meet(1000, protected_neighbours_max, neighbour_use::connection);
  const std::uint64_t version = table_.version();
  meet(100'000, neighbours_max, neighbour_use::transient);
  EXPECT_EQ(table_.version(), version) << "cached headers stay valid";
  meet(200'000, neighbours_max, neighbour_use::connection);
  for (ipv4_address host = 300'000; host < 310'000; ++host, advance(2ms)) resolve(host);
  EXPECT_EQ(table_.size(), neighbours_max);
  EXPECT_EQ(found_of(1000, protected_neighbours_max), protected_neighbours_max);
}

TEST_F(neighbours_test, protection_passes_from_unused_neighbours_to_new_ones) {
  meet(1000, protected_neighbours_max, neighbour_use::connection);
  advance(neighbour_protected_for);
  EXPECT_NE(table_.find(at(1000), now_, neighbour_use::connection), nullptr);
  meet(50'000, protected_neighbours_max - 1, neighbour_use::connection);
  meet(100'000, neighbours_max, neighbour_use::transient);
  EXPECT_EQ(found_of(50'000, protected_neighbours_max), protected_neighbours_max - 1);
  EXPECT_EQ(found_of(1000, 1), 1U);
  EXPECT_EQ(found_of(1001, protected_neighbours_max), 0U);
}

TEST_F(neighbours_test, a_forgotten_neighbour_gives_up_its_protection) {
  meet(1, 1, neighbour_use::connection);
  advance(neighbour_fresh_for);
  EXPECT_EQ(found_of(1, 1), 1U);
  for (unsigned i = 0; i < arp_requests_max; ++i) advance(arp_request_interval);
  ASSERT_EQ(table_.size(), 0U);
  meet(2, 1, neighbour_use::transient);
  meet(1000, protected_neighbours_max, neighbour_use::connection);
  meet(100'000, neighbours_max, neighbour_use::transient);
  EXPECT_EQ(found_of(0, 100'000), protected_neighbours_max);
}

TEST_F(neighbours_test, a_waiting_packet_is_evicted_by_another_packet_but_not_by_a_request) {
  resolve(1);
  resolve(2);
  meet(1000, neighbours_max - 2, neighbour_use::transient);
  table_.learn(at(3), mac_number(3), now_);
  EXPECT_EQ(counts_.neighbours_refused.value(), 1U);
  resolve(4);
  EXPECT_FALSE(answers(2, mac_number(2)));
  for (const ipv4_address host : {1U, 4U}) EXPECT_TRUE(answers(host, mac_number(host)));
  EXPECT_EQ(transmitted_.size(), 2U);
  EXPECT_EQ(waiting(), 0U);
}

TEST_F(neighbours_test, a_connection_resolves_its_neighbour_during_a_flood) {
  for (ipv4_address host = 1000; host < 5000; ++host) resolve(host);
  resolve(1, neighbour_use::connection);
  EXPECT_TRUE(answers(1, mac_number(1)));
  EXPECT_EQ(transmitted_.size(), 1U);
}

TEST_F(neighbours_test, old_neighbours_stay_usable_and_are_probed_a_few_at_a_time) {
  meet(1000, 2000, neighbour_use::connection);
  advance(neighbour_fresh_for);
  has_room_ = false;
  for (unsigned round = 0; round < 3; ++round, has_room_ = true, advance(200ms)) {
    EXPECT_EQ(found_of(1000, 2000), 2000U);
    EXPECT_EQ(requested_.size(), round * neighbour_probes.burst);
    EXPECT_GT(table_.found_valid_until(), now_);
  }
}

TEST_F(neighbours_test, the_workers_of_a_nic_share_the_burst_and_the_rate_of_probes) {
  table_.share_probes_among(16);
  meet(1000, 2000, neighbour_use::connection);
  advance(neighbour_fresh_for);
  EXPECT_EQ(found_of(1000, 2000), 2000U);
  EXPECT_EQ(requested_.size(), 8U);
  advance(50ms);
  EXPECT_EQ(found_of(1000, 2000), 2000U);
  EXPECT_EQ(requested_.size(), 8U + 3U);
}

// Forged sources make us ask for hosts that do not exist: the table and the queue stay bounded, and
// neighbours with an address are not pushed out.
TEST_F(neighbours_test, flood_of_hosts_that_do_not_answer) {
  constexpr std::size_t used = 500;
  for (ipv4_address host = 1000; host < 1000 + used; ++host) {
    table_.learn(at(host), mac_number(host), now_);
    EXPECT_NE(table_.find(at(host), now_), nullptr);
  }
  for (ipv4_address host = 100000; host < 120000; ++host) {
    resolve(host);
    ASSERT_LE(waiting(), waiting_frames_max);
    if (host % 10 == 0) advance(1ms);
  }
  EXPECT_EQ(found_of(1000, used), used);
  EXPECT_LE(requested_.size(),
            arp_requests_max * (arp_resolutions.burst + 2 * arp_resolutions.per_second));
  EXPECT_GT(counts_.resolutions_rate_limited.value(), 0U);
  for (int i = 0; i < 5; ++i) advance(1s);
  EXPECT_EQ(waiting(), 0U) << "in the end they are all given up";
  EXPECT_EQ(timers_.armed(), 0U);
}

TEST_F(neighbours_test, new_questions_are_rate_limited_and_come_back) {
  std::size_t asked = 0;
  for (ipv4_address host = 100000; host < 103000; ++host) resolve(host);
  asked = requested_.size();
  EXPECT_EQ(asked, arp_resolutions.burst);
  advance(100ms);
  for (ipv4_address host = 200000; host < 203000; ++host) resolve(host);
  EXPECT_EQ(requested_.size() - asked, arp_resolutions.per_second / 10);
}

TEST_F(neighbours_test, packets_waiting_in_all_are_bounded) {
  for (ipv4_address host = 1; host <= 100; ++host)
    for (int i = 0; i < 15; ++i) resolve(host, neighbour_use::connection);
  EXPECT_EQ(waiting(), waiting_frames_max);
  EXPECT_EQ(counts_.output_unresolved.value(), 1500 - waiting_frames_max);
  for (ipv4_address host = 1; host <= 100; ++host) EXPECT_TRUE(answers(host, mac_number(host)));
  EXPECT_EQ(waiting(), 0U);
  EXPECT_EQ(transmitted_.size(), waiting_frames_max);
}

TEST_F(neighbours_test, places_of_the_queue_are_used_again) {
  for (int round = 0; round < 50; ++round) {
    const auto host = static_cast<ipv4_address>(1 + round % 7);
    for (std::size_t i = 0; i < waiting_frames_per_neighbour_max + 3; ++i) resolve(host + 1000);
    for (std::size_t i = 0; i < 4; ++i) resolve(host + 2000);
    EXPECT_TRUE(answers(host + 1000, mac_number(1)));
    EXPECT_TRUE(answers(host + 2000, mac_number(2)));
    EXPECT_EQ(waiting(), 0U);
    advance(1s);
  }
}

// The table against a map, over entries that come, go and share runs of the hash.
TEST_F(neighbours_test, agrees_with_a_map_under_random_use) {
  constexpr std::uint64_t seed = 20261121;
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  random draw(seed);
  std::map<ipv4_address, mac_address> expected;
  for (int step = 0; step < 60000; ++step) {
    const auto host = static_cast<ipv4_address>(0x0a000000 + draw.below(16'000));
    const mac_address mac = mac_number(static_cast<std::uint32_t>(draw.next()));
    if (answers(host, mac)) {
      expected[host] = mac;
    } else if (draw.chance(1, 2)) {
      table_.learn(at(host), mac, now_);
      expected[host] = mac;
    }
    if (draw.chance(1, 300)) {
      // Everything that is used gets stale, is asked, stays silent and is forgotten.
      advance(neighbour_fresh_for);
      for (unsigned i = 0; i < neighbour_probes.burst; ++i) {
        const auto silent = static_cast<ipv4_address>(0x0a000000 + draw.below(16'000));
        if (table_.find(at(silent), now_) != nullptr) expected.erase(silent);
      }
      for (unsigned i = 0; i < arp_requests_max; ++i) advance(arp_request_interval);
    }
    ASSERT_EQ(table_.size(), expected.size());
  }
  for (const auto& [host, mac] : expected) {
    const mac_address* found = table_.find(at(host), now_);
    ASSERT_NE(found, nullptr);
    EXPECT_EQ(*found, mac);
  }
}

}  // namespace
}  // namespace wirebird::net
