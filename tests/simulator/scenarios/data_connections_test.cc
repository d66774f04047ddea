// Routes with a connection for each direction, and data connections that several workers share.
#include "dataplane/broker/options.hh"
#include "dataplane/broker/types/route_events.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr unsigned node_workers = 4;

/// With one connection, the directions are separate.
node_options with_connections(unsigned connections, unsigned count = node_workers) {
  return {.workers = count,
          .configure =
              [connections](broker::options& rules) {
                rules.route.connections_max = connections;
                rules.route.separating_workers_min = node_workers;
                rules.ping_interval = 1s;
              },
          .lane_bytes = 8192,
          .preemption = 200};
}

broker::route_summary connection_of(const node& at, bool is_data) {
  for (const broker::route_summary& each : at.route_connections())
    if ((each.flow.route != each.identity.id) == is_data) return each;
  return {};
}

/// Node 1 has dialled node 0, and its data connections wait for open().
class opening_route {
 public:
  opening_route(std::uint64_t seed, unsigned connections, unsigned slowdown = 1)
      : sim(seed, {with_connections(connections)}) {
    node_options dialler = with_connections(connections);
    dialler.slowdown = slowdown;
    sim.add_node(dialler);
    sim.run_until([this] { return sim.has_all_links(); });
    sim[0].freeze_control(opening_delay);
    opens_at_ = sim.now() + opening_delay;
    for (unsigned worker = 0; worker < node_workers; ++worker) {
      writers_.push_back(&sim.connect(1, {.worker = worker}));
      nats_client& reader = sim.connect(0, {.worker = worker});
      reader.subscribe("step.*");
      reader.subscribe("step.*", "group");
      nats_client& crowd = sim.connect(1, {.worker = worker});
      for (int i = 0; i < 200; ++i) crowd.send("SUB step.wide w" + std::to_string(i) + "\r\n");
    }
    sim.settle();
  }

  /// Starts the traffic shortly before the connections open. One worker of each node is late.
  void open() {
    sim.run(opens_at_ - 500us - sim.now());
    EXPECT_FALSE(sim.has_all_data_connections());
    for (int chain = 0; chain < 3; ++chain) step(100);
    for (const auto& each : sim.nodes) {
      sim.run(sim.time.any_time_below(600us));
      each->freeze_worker(static_cast<unsigned>(sim.choices().below(node_workers)), 1ms);
    }
  }

  /// Wide fan-outs are unfinished when their worker switches, and choose a member afterwards.
  void open_during_wide_messages() {
    sim.run(opens_at_ - 500us - sim.now());
    for (nats_client* const writer : writers_)
      for (int i = 0; i < 100; ++i) {
        writer->publish("step.wide");
        writer->publish("step.narrow");
      }
  }

  /// A PONG confirms each step before another publisher takes the next one.
  void step(int left) {
    random& choices = sim.choices();
    nats_client& writer = *writers_[choices.below(node_workers)];
    if (left == 0 || !writer.is_open()) return;
    if (choices.chance(1, 4)) writer.publish("step.wide", 200);
    for (int i = choices.chance(1, 8) ? 20 : 1; i > 0; --i)
      writer.publish("step.narrow", choices.chance(1, 8) ? 9000 : 300);
    writer.ping([this, left] { step(left - 1); });
  }

  simulation sim;

 private:
  static constexpr duration opening_delay = 3s;
  std::vector<nats_client*> writers_;
  instant opens_at_{};
};

/// The parameter is `connections_max`. The checker knows which order each value promises.
class data_connection : public ::testing::TestWithParam<unsigned> {};

TEST_P(data_connection, keeps_the_order_while_it_opens) {
  for (auto [seed, last] = support::seeds_up_to(4); seed <= last; ++seed) {
    opening_route route(seed, GetParam());
    route.open();
    route.sim.run_until([&] { return route.sim.has_all_data_connections(); });
    route.step(30);
    route.sim.settle();
    EXPECT_GT(connection_of(route.sim[1], false).traffic.out_msgs, 0U);
    EXPECT_GT(connection_of(route.sim[1], true).traffic.out_msgs, 0U);
  }
}

TEST_P(data_connection, keeps_the_order_of_unfinished_fanouts) {
  for (auto [seed, last] = support::seeds_up_to(4); seed <= last; ++seed) {
    opening_route route(seed, GetParam(), 60);
    route.open_during_wide_messages();
    route.sim.settle();
    EXPECT_GT(route.sim[1].count("fanouts_split"), 100U);
    EXPECT_GT(connection_of(route.sim[1], true).traffic.out_msgs, 0U);
  }
}

TEST_P(data_connection, keeps_the_order_when_the_next_route_opens_before_its_worker_runs) {
  for (auto [seed, last] = support::seeds_up_to(3); seed <= last; ++seed) {
    simulation sim(seed, {with_connections(GetParam()), with_connections(GetParam())});
    const broker::route_summary accepted = connection_of(sim[0], false);
    const endpoint listener = connection_of(sim[1], false).identity.remote;
    sim.connect(0, {.worker = accepted.flow.worker}).subscribe("step");
    nats_client& writer = sim.connect(1, {.worker = connection_of(sim[1], true).flow.worker});
    sim.settle();
    sim.script.every(20ms, [&writer] {
      writer.publish("step");
      return true;
    });
    sim.run(50ms);
    sim[0].freeze_worker(connection_of(sim[0], true).flow.worker, 2s);
    sim.run(50ms);
    sim.checks.on_link_fault();
    sim.network.cuts = {{listener, accepted.identity.remote, true},
                        {accepted.identity.remote, listener, true}};
    sim.run(2500ms);
    EXPECT_FALSE(sim[0].closed_links.empty());
  }
}

TEST_P(data_connection, keeps_the_order_when_a_connection_breaks) {
  for (auto [seed, last] = support::seeds_up_to(3); seed <= last; ++seed) {
    opening_route route(seed, GetParam());
    simulation& sim = route.sim;
    route.open();
    sim.run(sim.time.any_time_below(3ms));
    sim.cut_link();
    for (int i = 0; i < 30; ++i, sim.run(100ms)) route.step(2);
    sim.settle();
    sim.run_until([&] { return sim.has_all_data_connections(); });
  }
}

TEST_P(data_connection, keeps_the_order_while_either_node_stops) {
  for (auto [seed, last] = support::seeds_up_to(2); seed <= last; ++seed) {
    opening_route route(seed, GetParam());
    route.open();
    node& leaving = route.sim[seed % 2];
    leaving.enter_lame_duck(100ms, 1s);
    for (int i = 0; i < 60; ++i, route.sim.run(20ms)) route.step(2);
    route.sim.run_until([&] { return leaving.has_stopped(); });
  }
}

TEST_P(data_connection, loses_no_request_in_a_planned_stop) {
  node_options distant = with_connections(GetParam());
  distant.wire.delay = 5ms;
  for (const std::size_t leaving : {0U, 2U}) {  // it has accepted or dialled both its routes
    simulation sim(leaving, {distant, distant, distant});
    for (unsigned worker = 0; worker < node_workers; ++worker)
      sim.connect(leaving, {.worker = worker}).serve("work", "q", 300ms);
    sim.connect(2 - leaving).serve("work", "q");
    nats_client& requester = sim.connect(1);
    sim.settle();
    std::size_t requests = 0;
    sim[leaving].enter_lame_duck(1s, 4s);
    for (; !sim[leaving].has_stopped() && requests < 2000; ++requests, sim.run(10ms))
      requester.request("work");
    sim.settle();
    EXPECT_TRUE(sim[leaving].has_stopped());
    EXPECT_EQ(requester.received, requests);
  }
}

TEST_P(data_connection, keeps_a_request_behind_the_sub_of_its_inbox) {
  simulation sim(1, {with_connections(GetParam()), with_connections(GetParam())});
  sim.connect(0).serve("service");
  for (unsigned worker = 0; worker < node_workers; ++worker) {
    nats_client& requester = sim.connect(1, {.worker = worker});
    sim.settle();
    requester.publish("service");  // takes the fence for all earlier interest
    sim.run(1ms);
    sim[1].freeze_worker(connection_of(sim[1], false).flow.worker, 20ms);
    const message& request = requester.request("service");
    sim.settle();
    EXPECT_EQ(request.responses, 1U) << worker;
  }
}

TEST_P(data_connection, keeps_a_message_behind_interest_that_waits_for_a_full_lane) {
  simulation sim(1, {with_connections(GetParam()), with_connections(GetParam())});
  nats_client& service = sim.connect(0);
  service.subscribe("service");
  for (unsigned worker = 0; worker < node_workers; ++worker) {
    const unsigned route_worker = connection_of(sim[1], false).flow.worker;
    if (worker == route_worker) continue;
    const std::string inbox = "late." + std::to_string(worker);
    service.on_message = [&service, inbox](const delivery&) { service.publish(inbox); };
    nats_client& filler = sim.connect(1, {.worker = worker});
    nats_client& listener = sim.connect(1, {.worker = worker});
    nats_client& caller = sim.connect(1, {.worker = worker});
    sim.settle();
    sim[1].freeze_worker(route_worker, 20ms);
    for (int i = 0; i < 400; ++i) filler.subscribe(inbox + "." + std::to_string(i));
    sim.run(2ms);
    listener.subscribe(inbox);
    sim.run(1ms);
    caller.publish("service");
    sim.run(1ms);
    sim[1].freeze_worker(worker, 40ms);
    sim.settle();
    EXPECT_EQ(listener.received, 1U) << worker;
  }
}

TEST_P(data_connection, reaches_queue_members_behind_a_leaf_node_from_every_worker) {
  simulation sim(1, {with_connections(GetParam()), {.cluster = 1, .hub = 0}});
  sim.add_node(with_connections(GetParam()));
  sim.run_until([&] { return sim.has_all_data_connections(); });
  nats_client& member = sim.connect(1);
  member.subscribe("work", "q");
  sim.settle();
  for (unsigned worker = 0; worker < node_workers; ++worker)
    sim.connect(2, {.worker = worker}).publish("work");
  sim.settle();
  EXPECT_EQ(member.received, node_workers);
}

TEST_P(data_connection, is_avoided_by_all_workers_while_it_is_silent) {
  simulation sim(1, {with_connections(GetParam()), with_connections(GetParam())});
  sim.connect(0).subscribe("work", "q");
  nats_client& near = sim.connect(1);
  near.subscribe("work", "q");
  sim.settle();
  sim[0].freeze_worker(connection_of(sim[0], true).flow.worker, 2s);
  sim.run(1300ms);
  for (unsigned worker = 0; worker < node_workers; ++worker)
    sim.connect(1, {.worker = worker}).flood("work", 10, 20);
  sim.run(20ms);
  EXPECT_EQ(near.received, 20 * node_workers);
}

/// Two nodes with the default PINGs, and a message from the dialler every 100 ms.
class ticking_route {
 public:
  explicit ticking_route(unsigned connections)
      : sim(1, {node_with(connections), node_with(connections)}), reader(sim.connect(0)) {
    reader.subscribe("tick");
    nats_client& writer = sim.connect(1, {.worker = connection_of(sim[1], true).flow.worker});
    sim.settle();
    sim.script.every(100ms, [&writer] {
      writer.publish("tick");
      return true;
    });
  }
  void black_hole(bool is_data) {
    const endpoint dialler = connection_of(sim[0], is_data).identity.remote;
    const endpoint listener = connection_of(sim[1], is_data).identity.remote;
    sim.network.cuts.push_back({listener, dialler, false});
    sim.network.cuts.push_back({dialler, listener, false});
  }

  simulation sim;
  nats_client& reader;

 private:
  static node_options node_with(unsigned connections) {
    return {.workers = node_workers, .configure = [connections](broker::options& rules) {
              rules.route.connections_max = connections;
              rules.route.separating_workers_min = node_workers;
            }};
  }
};

TEST_P(data_connection, is_replaced_after_the_write_deadline_if_it_alone_is_black_holed) {
  ticking_route route(GetParam());
  route.sim.checks.on_link_fault();
  route.black_hole(true);
  route.sim.run(9s);
  EXPECT_EQ(route.reader.received, 0U);
  EXPECT_TRUE(route.sim[0].closed_links.empty());
  route.sim.run_until([&] { return route.reader.received > 0; }, 4s);
}

TEST_P(data_connection, outlasts_an_outage_that_ends_earlier_for_the_route) {
  ticking_route route(GetParam());
  route.black_hole(true);
  route.black_hole(false);
  route.sim.run(6s);
  route.sim.network.cuts.resize(2);
  route.sim.run(6s);
  route.sim.network.cuts.clear();
  route.sim.network.last_drop = route.sim.now();
  route.sim.run_until([&] { return route.reader.received > 120; }, 10s);
  EXPECT_TRUE(route.sim[0].closed_links.empty());
}

INSTANTIATE_TEST_SUITE_P(, data_connection, ::testing::Values(1U, 2U));

/// Each worker of the node sends one message. returns: the sorted counts of its connections.
std::vector<std::uint64_t> shares_of(simulation& sim, std::size_t from) {
  const std::string subject = "from" + std::to_string(from);
  sim.connect(1 - from).subscribe(subject);
  sim.settle();
  for (unsigned worker = 0; worker < sim[from].options.workers; ++worker)
    sim.connect(from, {.worker = worker}).publish(subject);
  sim.settle();
  std::vector<std::uint64_t> counts;
  for (const broker::route_summary& each : sim[from].route_connections())
    counts.push_back(each.traffic.out_msgs);
  std::ranges::sort(counts);
  return counts;
}

TEST(route_layout, gives_the_connections_even_shares) {
  simulation sim(1, {with_connections(3, 9), with_connections(3, 7)});
  EXPECT_EQ(shares_of(sim, 0), (std::vector<std::uint64_t>{3, 3, 3}));
  EXPECT_EQ(shares_of(sim, 1), (std::vector<std::uint64_t>{2, 2, 3}));
}

TEST(route_layout, shares_the_connections_that_could_be_opened) {
  simulation sim(1, {with_connections(4, 6)});
  sim.add_node(with_connections(4, 6));
  sim.run_until([&] { return sim[0].route_connections().size() == 2; });
  sim[0].refuse_routes(true);
  sim.run(10s);
  EXPECT_EQ(shares_of(sim, 1), (std::vector<std::uint64_t>{3, 3}));
}

TEST(route_layout, separates_the_directions_only_if_both_nodes_have_enough_workers) {
  simulation small(1, {with_connections(1), with_connections(1, 3)});
  EXPECT_EQ(shares_of(small, 1), std::vector<std::uint64_t>{3});
  simulation sim(1, {with_connections(1), with_connections(4)});
  for (const std::size_t from : {0U, 1U}) {
    EXPECT_EQ(shares_of(sim, from), (std::vector<std::uint64_t>{0, node_workers}));
    EXPECT_EQ(connection_of(sim[from], from == 1).traffic.out_msgs, node_workers);
  }
}

TEST(route_layout, has_one_connection_while_the_second_is_refused) {
  simulation sim(1, {with_connections(1)});
  sim.add_node(with_connections(1));
  sim.run_until([&] { return sim.has_all_links(); });
  sim[0].refuse_routes(true);
  EXPECT_EQ(shares_of(sim, 1), std::vector<std::uint64_t>{node_workers});
  sim[0].refuse_routes(false);
  sim.run_until([&] { return sim.has_all_data_connections(); });
  EXPECT_TRUE(sim[1].closed_links.empty());
}

}  // namespace

}  // namespace wirebird::simulator
