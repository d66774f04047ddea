// Back-pressure slows the right publishers, wherever the subscriber is.
#include "dataplane/accounts/account_table.hh"
#include "dataplane/broker/options.hh"
#include "tests/simulator/checker/pressure_rules.hh"
#include "tests/simulator/scenarios/pressure_paths.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

constexpr std::size_t bulk_bytes = 10'000;

nats_client& add_reader(simulation& sim, std::size_t at, std::uint64_t rate,
                        const std::string& user = "") {
  nats_client& reader = sim.connect(at, {.user = user, .worker = sim[at].options.workers - 1});
  reader.subscribe("feed.>");
  sim.settle();
  reader.bytes_per_second = rate;
  return reader;
}

void add_quiet_publisher(simulation& sim, duration length) {
  nats_client& quiet = sim.connect(0, {.worker = 0});
  sim.checks.add("light publisher", std::make_unique<prompt_flushes>(quiet, 20ms));
  for (duration at = 50ms; at < length; at += 50ms)
    sim.script.after(at, [&quiet] {
      quiet.publish("feed.audit");
      quiet.ping();
    });
}

class pressure_path : public testing::TestWithParam<std::string> {};

TEST_P(pressure_path, only_the_feed_waits_for_a_slow_reader) {
  const bool imports = GetParam() == "import";
  simulation sim(1, nodes_for(imports ? "route" : GetParam()),
                 {{"A", "B"}, {{"B", "A", "feed.>"}}});
  const nats_client& reader = add_reader(sim, sim.nodes.size() - 1, 2'000'000, imports ? "B" : "A");
  nats_client& feed =
      sim.connect(0, {.worker = 0, .machine = sim.add_machine({.bytes_per_second = 100'000'000})});
  feed.flood("feed.bulk", bulk_bytes, 900);
  add_quiet_publisher(sim, 3s);
  sim.run(1s);
  EXPECT_FALSE(feed.has_sent_all());
  sim.run_until([&] { return reader.received >= 900; }, 4s);
  EXPECT_TRUE(sim.nodes.back()->has_logged("stalls publishers"));
}

INSTANTIATE_TEST_SUITE_P(all, pressure_path,
                         testing::Values("worker", "lane", "route", "import", "leaf", "hub",
                                         "gateway", "route_and_leaf", "two_leaves"),
                         [](const auto& of) { return of.param; });

void overrun_with_light_publishers(std::size_t node_count) {
  simulation sim(1, std::vector<node_options>(
                        node_count, {.configure = small_backlogs, .connections_max = 2048}));
  const nats_client& reader = add_reader(sim, node_count - 1, 2'000'000);
  const std::size_t machine = sim.add_machine({}, 2048);
  for (int i = 0; i < 2000; ++i) {
    nats_client& one = sim.connect(0, {.machine = machine});
    for (duration at = 200ms; at < 800ms; at += 50ms)
      sim.script.after(at, [&one] { one.publish("feed.x", 400); });
    sim.run(100us);
  }
  sim.run_until(
      [&] {
        const std::uint64_t pending = (sim[0].count("in_msgs") - reader.received) * 400;
        // Beyond `max_pending`, each publisher adds two messages before it waits for long.
        sim.expect(pending < 4'000'000, "bounded backlog");
        return reader.received == 24'000;
      },
      7s);
}

TEST(pressure, thousands_of_light_publishers_leave_a_bounded_backlog) {
  overrun_with_light_publishers(1);
}

TEST(pressure, thousands_of_light_publishers_leave_a_bounded_backlog_behind_a_route) {
  overrun_with_light_publishers(2);
}

/// The limit of the user replaces that of the account, which replaces that of the server.
TEST(pressure, max_publisher_wait_ends_a_stall) {
  for (const auto& [user, limit] :
       {std::pair("A", 400ms), std::pair("B", 800ms), std::pair("tap", 1200ms)}) {
    simulation sim(
        1, nodes_for("route"),
        {.names = {"A", "B"},
         .users = {{"tap", "B", [](auth::user& one) { one.flow.max_publisher_wait = 1200ms; }}},
         .configure = [](accounts::account& one) {
           if (one.name == "B") one.flow.max_publisher_wait = 800ms;
         }});
    nats_client& reader = add_reader(sim, 1, 300'000, user);
    reader.may_be_closed = true;
    sim[1].reload([](broker::options& rules) { rules.max_publisher_wait = 400ms; });
    nats_client& feed = sim.connect(
        0, {.user = user, .machine = sim.add_machine({.bytes_per_second = 100'000'000})});
    feed.flood("feed.bulk", bulk_bytes, 600);
    EXPECT_GT(sim.run_until([&] { return feed.has_sent_all(); }, limit + 300ms), limit - 100ms);
  }
}

void expect_no_stall_from_afar(const std::string& path) {
  for (const std::string reason : {"switched off", "no stall", "limit", "other reader"}) {
    SCOPED_TRACE(reason);
    std::vector<node_options> nodes = nodes_for(path);
    nodes[0].configure = [reason](broker::options& rules) {
      if (reason == "switched off") rules.leaf_back_pressure = rules.gateway_back_pressure = false;
      rules.no_fast_producer_stall = reason == "no stall";
      if (reason == "limit") rules.max_publisher_wait = 400ms;
    };
    simulation sim(1, nodes);
    add_reader(sim, 1, 300'000).may_be_closed = true;
    if (reason == "other reader") add_reader(sim, 0, 0);
    nats_client& feed =
        sim.connect(0, {.machine = sim.add_machine({.bytes_per_second = 100'000'000})});
    feed.flood("feed.bulk", bulk_bytes, 600);
    sim.run_until([&] { return feed.has_sent_all(); }, reason == "limit" ? 700ms : 150ms);
  }
}

TEST(pressure, a_leaf_node_stalls_publishers_no_more_than_a_client) {
  expect_no_stall_from_afar("leaf");
}

TEST(pressure, a_gateway_stalls_publishers_no_more_than_a_client) {
  expect_no_stall_from_afar("gateway");
}

TEST(pressure, a_slow_route_is_buffered_for_a_local_reader_and_never_overflows) {
  simulation sim(1, {{.workers = 2,
                      .configure = [](broker::options& rules) { rules.max_pending = 10'000'000; }},
                     {}});
  const nats_client& local = add_reader(sim, 0, 0);
  const nats_client& remote = add_reader(sim, 1, 0);
  sim[1].wire().bytes_per_second = 4'000'000;
  sim.checks.add("local reader", std::make_unique<steady_deliveries>(local, 500ms));
  sim.connect(0, {.worker = 0}).flood("feed.bulk", bulk_bytes, 1400);
  add_quiet_publisher(sim, 2s);
  sim.run_until([&] { return local.received >= 500; }, 400ms);
  sim.run_until([&] { return remote.received >= 1400; }, 6s);
}

TEST(pressure, the_buffer_of_a_route_does_not_starve_the_other_direction) {
  simulation sim(1, {{}, {}});
  const nats_client& local = add_reader(sim, 0, 0);
  add_reader(sim, 1, 0);
  nats_client& back = sim.connect(0);
  back.subscribe("back");
  sim.settle();
  sim[1].wire().bytes_per_second = 4'000'000;
  sim.connect(0).flood("feed.bulk", bulk_bytes, 2000);
  sim.run_until([&] { return local.received == 2000; }, 400ms);
  sim.connect(1).flood("back", bulk_bytes, 150);
  sim.run_until([&] { return back.received == 150; }, 3500ms);
}

TEST(pressure, a_service_with_a_backlog_neither_overruns_a_reader_nor_starves_a_source) {
  simulation sim(1, nodes_for("worker"));
  const nats_client& reader = add_reader(sim, 0, 4'000'000);
  nats_client& service = sim.connect(0);
  service.blocks_in_writes = true;
  service.subscribe("work");
  service.on_message = [&](const delivery&) { service.publish("feed.result", bulk_bytes); };
  sim.settle();
  sim.connect(0).flood("work", bulk_bytes, 1200);
  sim.run(200ms);
  nats_client& source = sim.connect(0);
  sim.checks.add("source", std::make_unique<prompt_flushes>(source, 1s));
  for (int i = 0; i < 30; ++i) source.publish("feed.bulk", bulk_bytes);
  source.ping();
  sim.run_until([&] { return reader.received == 1230; }, 4s);
}

/// With `has_front`, the ring is fed by a further service, which has a backlog itself.
void run_ring(std::size_t node_count, bool has_front) {
  simulation sim(1, std::vector<node_options>(node_count, {.configure = small_backlogs}));
  std::size_t finished = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    nats_client& service = sim.connect(i % node_count);
    service.blocks_in_writes = true;
    service.bytes_per_second = i == 0 ? 40'000'000 : 20'000'000;
    service.subscribe("step." + std::to_string(i));
    if (i > 0) service.subscribe("step." + std::to_string(i + 3));
    service.on_message = [&finished, &service](const delivery& one) {
      if (one.subject == "step.6")
        ++finished;
      else
        service.publish("step." + std::to_string(one.subject.back() - '0' + 1), bulk_bytes);
    };
    sim.checks.add("ring", std::make_unique<steady_deliveries>(service, 1s));
  }
  sim.settle();
  sim.connect(0).flood(has_front ? "step.0" : "step.1", bulk_bytes, 1500);
  sim.run_until([&] { return finished == 1500; }, 4s);
}

TEST(pressure, a_ring_of_services_on_three_nodes_keeps_running) {
  run_ring(3, false);
}

TEST(pressure, a_ring_behind_another_service_keeps_running) {
  run_ring(1, true);
}

TEST(pressure, a_link_outlasts_a_pause_of_its_peer) {
  for (const std::string path : {"route", "leaf", "gateway"}) {
    std::vector<node_options> nodes = nodes_for(path);
    for (node_options& each : nodes) each.configure = {};
    simulation sim(1, nodes);
    const nats_client& reader = add_reader(sim, 1, 0);
    sim[1].freeze(19s);
    sim.connect(0).flood("feed.bulk", bulk_bytes, 200);
    sim.run_until([&] { return reader.received == 200; }, 50s);
  }
}

}  // namespace
}  // namespace wirebird::simulator
