#include "dataplane/steering/flow_table.hh"

#include "dataplane/steering/rss_votes.hh"
#include "tests/steering/frames.hh"

#include <array>
#include <map>
#include <set>
#include <thread>

#include <gtest/gtest.h>

namespace wirebird::steering {
namespace {

using namespace std::chrono_literals;

/// The port has the workers 4 to 19 of its server.
class placing : public ::testing::Test {
 protected:
  static constexpr unsigned first = 4;
  static constexpr unsigned count = 16;

  placing() { table.add_listener(client_port, connection_role::client); }

  static endpoint peer(std::uint16_t port) { return {testing::ip("10.0.0.2"), port}; }
  unsigned home(std::uint16_t from) const { return director.of(segment(from)).worker; }
  unsigned owner(std::uint16_t from) { return table.owner_of(director.of(segment(from))); }
  direction syn(std::uint16_t from, std::uint16_t to = client_port) const {
    testing::packet_bytes bytes = segment(from, to);
    bytes[14 + 20 + 13] = 0x02;
    return director.of(bytes);
  }
  void saturate(unsigned worker) { loads.publish(first + worker, {true, 100, 1}, now); }
  /// Whether a SYN leaves its saturated home worker after this time.
  bool moves_after(duration time) {
    now += time;
    saturate(home(30000));
    return table.owner_of(syn(30000)) != home(30000);
  }

  instant now{1h};
  worker_loads loads{first + count};
  flow_director director{some_key(), {ours().address}, count};
  flow_table table{director, loads, {{first, count}, false, 61000, [this] { return now; }}};
};

TEST_F(placing, busy_connections_use_every_worker_beside_many_quiet_ones) {
  for (std::uint16_t port = 20000; port < 21000; ++port) {
    ASSERT_EQ(table.owner_of(syn(port)), home(port));
    table.on_flow_added(peer(port), ours());
  }
  std::set<unsigned> busy;
  std::set<unsigned> homes;
  for (unsigned i = 0; i < count; ++i) {
    const auto port = static_cast<std::uint16_t>(30000 + 997 * i);
    now += 1s;
    for (const unsigned worker : busy) saturate(worker);
    const unsigned chosen = table.owner_of(syn(port));
    EXPECT_LT(chosen, count);
    EXPECT_EQ(owner(port), chosen);
    EXPECT_EQ(table.owner_of(director.of(too_big(port))), chosen);
    busy.insert(chosen);
    homes.insert(home(port));
  }
  EXPECT_LT(homes.size(), 15U);
  EXPECT_GE(busy.size(), 15U);
  for (std::uint16_t port = 20000; port < 21000; ++port) ASSERT_EQ(owner(port), home(port));
}

TEST_F(placing, a_syn_a_flow_and_a_cookie_each_hold_their_bucket) {
  EXPECT_EQ(table.owner_of(syn(30000)), home(30000));
  EXPECT_FALSE(moves_after(10s));
  table.on_flow_added(peer(30000), ours());
  EXPECT_FALSE(moves_after(1h));
  table.on_flow_removed(peer(30000), ours());
  table.on_cookie_sent(peer(30000), ours(), now + 128s);
  EXPECT_FALSE(moves_after(1s));
  EXPECT_FALSE(moves_after(127s));
  EXPECT_TRUE(moves_after(11s));
}

TEST_F(placing, dialled_connections_stay_at_home_when_every_bucket_has_moved) {
  flow_table turns(director, loads, {{first, count}, true, 61000, [this] { return now; }});
  turns.add_listener(client_port, connection_role::client);
  for (direction way = syn(1); way.hash != syn(1).hash + 100; ++way.hash)
    ASSERT_EQ(turns.owner_of(way), (way.hash - syn(1).hash) % count);
  direction any = syn(1);
  for (any.hash = 0; any.hash < flow_table::buckets; ++any.hash)
    static_cast<void>(turns.owner_of(any));
  for (std::uint16_t port = 61000; port < 61100; ++port) {
    const direction way = director.of(segment(6222, port));
    ASSERT_EQ(turns.owner_of(way), way.worker);
  }
}

TEST_F(placing, workers_that_race_for_a_bucket_agree_on_its_owner) {
  flow_table turns(director, loads, {{first, count}, true, 61000, [this] { return now; }});
  turns.add_listener(client_port, connection_role::client);
  std::array<std::vector<unsigned>, 2> seen;
  const auto receive = [&](unsigned worker) {
    direction way = syn(1);
    for (way.hash = 0; way.hash < flow_table::buckets; ++way.hash) {
      saturate(worker);
      seen[worker].push_back(turns.owner_of(way));
    }
  };
  std::thread other(receive, 1U);
  receive(0);
  other.join();
  EXPECT_TRUE(seen[0] == seen[1]);
}

TEST_F(placing, a_syn_to_a_closed_port_reserves_no_bucket) {
  direction scan = syn(30000);
  scan.local_port = 23;
  EXPECT_EQ(table.owner_of(scan), home(30000));
  EXPECT_TRUE(moves_after(1s));
}

/// Opens connections in new buckets whose home is worker 3 of the port.
class placing_links : public placing {
 protected:
  static constexpr std::uint16_t route_port = 6222;

  unsigned open(flow_table& flows, std::uint16_t port, std::uint32_t entry = 3) {
    flows.add_listener(route_port, connection_role::route);
    flows.add_listener(client_port, connection_role::client);
    direction way = syn(1, port);
    way.worker = 3;
    way.hash = entry + 128 * ++opened;
    return flows.owner_of(way);
  }

  std::uint32_t opened = 0;
  flow_table copying{
      director, loads, {{first, count, flow_table::copying_percent_min}, false, 61000, [this] {
                          return now;
                        }}};
};

TEST_F(placing_links, with_a_fixed_rss_table_only_a_second_route_leaves_its_home) {
  EXPECT_EQ(open(copying, route_port), 3U);
  loads.publish_links(first + 3, {.trunks = 1});
  EXPECT_NE(open(copying, route_port), 3U);
  EXPECT_EQ(open(copying, client_port), 3U);
  loads.set_connections_per_route(64);
  EXPECT_EQ(open(copying, route_port), 3U) << "the peer's attempts reach each worker anyway";
}

TEST_F(placing_links, the_clients_of_an_rss_entry_avoid_a_link_together) {
  rss_votes votes(std::array<std::uint16_t, 128>{}, count);
  flow_table flows(director, loads, {{first, count}, false, 61000, [this] { return now; }, &votes});
  for (unsigned worker = 0; worker < count; ++worker)
    loads.publish(first + worker, {false, 0, 100}, now);
  loads.publish_links(first + 3, {.trunks = 1});
  std::set<unsigned> used;
  for (std::uint32_t entry = 3; entry < 128; entry += count) {
    const unsigned worker = open(flows, client_port, entry);
    EXPECT_EQ(open(flows, client_port, entry), worker);
    used.insert(worker);
  }
  EXPECT_EQ(used.size(), 8U);
  EXPECT_FALSE(used.contains(3));
}

TEST_F(placing_links, workers_that_take_turns_pass_over_a_link) {
  flow_table turns(director, loads, {{first, count}, true, 61000, [this] { return now; }});
  const unsigned linked = open(turns, route_port);
  loads.publish_links(first + linked, {.trunks = 1});
  std::set<unsigned> used;
  for (unsigned i = 1; i < count; ++i) used.insert(open(turns, client_port));
  EXPECT_EQ(used.size(), count - 1);
  EXPECT_FALSE(used.contains(linked));
}

class placing_with_writable_rss : public placing {
 protected:
  placing_with_writable_rss() { flows.add_listener(client_port, connection_role::client); }

  /// Opens a connection in a new bucket of RSS entry 0, whose home is worker 0.
  unsigned open() {
    direction way = syn(1);
    way.worker = 0;
    way.hash = 2 * ++opened;
    return flows.owner_of(way);
  }

  std::uint32_t opened = 0;
  rss_votes votes{std::array<std::uint16_t, 2>{0, 1}, count};
  flow_table flows{director, loads, {{first, count}, false, 61000, [this] { return now; }, &votes}};
};

TEST_F(placing_with_writable_rss, publishers_that_start_together_use_every_worker) {
  for (const duration pause : {1ms, 20ms, 60ms}) {
    now += 1min;
    std::map<unsigned, instant> started;
    for (unsigned i = 0; i < count; ++i, now += pause) {
      for (const auto& [worker, since] : started)
        if (now - since >= 150ms) saturate(worker);
      started.emplace(open(), now);
    }
    EXPECT_EQ(started.size(), count);
  }
}

TEST_F(placing_with_writable_rss, a_crowd_of_quiet_clients_stays_at_home) {
  unsigned diverted = 0;
  for (int i = 0; i < 1000; ++i) diverted += open() != 0 ? 1U : 0U;
  EXPECT_EQ(diverted, count - 1);
  now += 1s;
  loads.publish(first, {false, 0, 100}, now);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(open(), 0U);
}

TEST_F(placing_with_writable_rss, a_busy_entry_keeps_new_connections_on_its_worker) {
  for (int i = 0; i < 1000; ++i) votes.count(0, 0, 5);
  ASSERT_TRUE(votes.update_table());
  loads.publish(first + 5, {true, 70, 1}, now);
  EXPECT_EQ(open(), 5U);
  saturate(5);
  EXPECT_NE(open(), 5U);
  now += 1s;
  EXPECT_FALSE(votes.update_table());
  EXPECT_EQ(open(), 0U) << "the traffic of the entry has ended";
}

TEST(rss_votes, an_entry_follows_only_a_worker_with_most_of_its_frames) {
  rss_votes votes(std::array<std::uint16_t, 4>{0, 1, 2, 3}, 3);
  for (unsigned i = 0; i < 10'000; ++i) votes.count(1, 5, 1 + i % 2);
  EXPECT_FALSE(votes.update_table());
  for (unsigned i = 0; i < 1000; ++i) votes.count(1, 5, i % 10 == 0 ? 1 : 2);
  EXPECT_TRUE(votes.update_table());
  EXPECT_TRUE(std::ranges::equal(votes.table(), std::array{0, 2, 2, 0}));
  for (unsigned i = 0; i < 1000; ++i) votes.count(2, 5, 1);
  EXPECT_TRUE(votes.update_table());
  EXPECT_FALSE(votes.update_table()) << "the earlier votes of queue 1 do not count";
  EXPECT_EQ(votes.table()[1], 1);
}

}  // namespace
}  // namespace wirebird::steering
