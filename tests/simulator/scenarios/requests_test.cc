// Requests do not wait long for the slow caller of their service, or behind the buffer of a route.
#include "dataplane/accounts/account_table.hh"
#include "tests/simulator/scenarios/pressure_paths.hh"
#include "tests/simulator/simulation.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

constexpr std::size_t answer_bytes = 10'000;
/// With this rate, a download stalls its service for about 12 s.
constexpr std::size_t download_answers = 400;
constexpr std::uint64_t slow_rate = 150'000;

/// The service is on the first node, and its slow caller on the last one.
class download {
 public:
  download(const std::vector<node_options>& nodes, const std::string& caller_user = "A")
      : sim(1, nodes,
            {.names = {"A", "B"},
             .imports =
                 {{.importer = "B", .exporter = "A", .subject = "get.*", .is_service = true}},
             .users = {{"patient", "A",
                        [](auth::user& one) { one.flow.max_publisher_wait = 0s; }}}}),
        service(sim.connect(
            0, {.worker = 0, .machine = sim.add_machine({.bytes_per_second = 100'000'000})})),
        slow(connect(nodes.size() - 1, caller_user)) {
    service.subscribe("get.*", "q");
    service.on_message = [this](const delivery& one) {
      const std::size_t count = one.subject == "get.all" ? download_answers : 1;
      for (std::size_t i = 0; i < count; ++i)
        service.respond(one.what, std::string(one.reply),
                        one.subject == "get.status" ? 0 : answer_bytes);
    };
    sim.settle();
    slow.bytes_per_second = slow_rate;
  }

  nats_client& connect(std::size_t node, const std::string& user = "A") {
    return sim.connect(node, {.user = user, .worker = sim[node].options.workers - 1});
  }
  /// The slow caller asks once for a stream of answers, or once for each answer.
  void start(bool is_streamed) {
    if (is_streamed) slow.request("get.all");
    for (std::size_t i = 0; !is_streamed && i < download_answers; ++i) slow.request("get.part");
  }
  /// returns: the time until the answer arrives.
  duration ask(nats_client& caller) {
    const std::size_t before = caller.received;
    caller.request("get.status");
    return sim.run_until([&] { return caller.received > before; }, 60s);
  }
  void expect_all_answers() {
    sim.run_until([&] { return slow.received == download_answers; }, 60s);
  }

  simulation sim;
  nats_client& service;
  nats_client& slow;
};

class caller_path : public testing::TestWithParam<std::string> {
 protected:
  [[nodiscard]] static bool imports() { return GetParam().ends_with("import"); }
  [[nodiscard]] static std::string user() { return imports() ? "B" : "A"; }
  [[nodiscard]] static std::vector<node_options> nodes() {
    if (imports()) return nodes_for(GetParam() == "import" ? "lane" : "route");
    if (GetParam() != "one_sided_leaf") return nodes_for(GetParam());
    // This leaf node does not name its callers.
    std::vector<node_options> made = nodes_for("leaf");
    made.back().configure = [](broker::options& rules) {
      small_backlogs(rules);
      rules.leaf_back_pressure = false;
    };
    return made;
  }
};

TEST_P(caller_path, another_caller_waits_five_seconds) {
  // The other request arrives before the pause or during it, from either end of the path.
  for (const bool is_early : {false, true})
    for (const bool is_streamed : {false, !imports()}) {
      SCOPED_TRACE(testing::Message() << "early " << is_early << ", streamed " << is_streamed);
      download one(nodes(), user());
      one.slow.may_be_closed = true;
      // Unnamed callers differ only by their inboxes, and those of the simulator are alike.
      const bool is_near = is_early == is_streamed && GetParam() != "one_sided_leaf";
      nats_client& other = one.connect(is_near ? one.sim.nodes.size() - 1 : 0, user());
      one.sim.settle();
      one.start(is_streamed);
      one.sim.run(is_early ? 5ms : 2s);
      const duration waited = one.ask(other);
      EXPECT_GT(waited, 4800ms);
      EXPECT_LT(waited, 6s);
      EXPECT_TRUE(one.sim.nodes.back()->has_logged("other callers wait"));
    }
}

TEST_P(caller_path, the_only_waiting_caller_gets_all_its_answers) {
  download one(nodes(), user());
  one.ask(one.connect(0));
  one.start(false);
  one.expect_all_answers();
}

INSTANTIATE_TEST_SUITE_P(all, caller_path,
                         testing::Values("worker", "lane", "route", "import", "routed_import",
                                         "leaf", "hub", "one_sided_leaf", "gateway",
                                         "route_and_leaf", "two_leaves"),
                         [](const auto& of) { return of.param; });

TEST(slow_caller, is_found_among_many_callers) {
  download one(nodes_for("route"));
  one.slow.may_be_closed = true;
  one.start(false);
  one.sim.run(5ms);
  nats_client& first = one.connect(0);
  for (int i = 0; i < 20; ++i)
    one.sim.script.every(200ms, [&caller = one.connect(i % 2 == 0 ? 0 : 1)] {
      caller.request("get.status");
      return true;
    });
  EXPECT_LT(one.ask(first), 6s);
}

TEST(slow_caller, keeps_a_limit_that_is_set_until_a_reload_removes_it) {
  for (const std::string path : {"worker", "route"}) {
    download of_user(nodes_for(path), "patient");
    of_user.start(false);
    of_user.sim.run(5ms);
    EXPECT_GT(of_user.ask(of_user.connect(0)), 10s);
    of_user.expect_all_answers();

    download of_server(nodes_for(path));
    of_server.slow.may_be_closed = true;
    node& home = *of_server.sim.nodes.back();
    home.reload([](broker::options& rules) { rules.max_publisher_wait = 0s; });
    of_server.sim.script.after(
        8s, [&] { home.reload([](broker::options& rules) { rules.max_publisher_wait.reset(); }); });
    of_server.start(false);
    of_server.sim.run(5ms);
    const duration waited = of_server.ask(of_server.connect(0));
    EXPECT_GT(waited, 7900ms);
    EXPECT_LT(waited, 12s);
    EXPECT_TRUE(home.has_logged("other callers wait"));
  }
}

TEST(slow_caller, is_no_reader_of_a_feed) {
  for (const std::string path : {"worker", "route"}) {
    download one(nodes_for(path));
    one.slow.subscribe("feed");
    one.sim.settle();
    one.slow.bytes_per_second = slow_rate;
    for (std::size_t i = 0; i < download_answers; ++i) one.service.publish("feed", answer_bytes);
    for (int i = 0; i < 2; ++i) one.connect(0).request("get.status");
    one.expect_all_answers();
  }
}

TEST(slow_caller, loses_its_slow_leaf_connection_only_for_callers_elsewhere) {
  for (const std::size_t other_node : {0U, 1U}) {
    download one(nodes_for("leaf"));
    nats_client& other = one.connect(other_node);
    one.sim.settle();
    one.slow.bytes_per_second = 0;
    one.sim[1].wire().bytes_per_second = 2 * slow_rate;
    if (other_node == 0) one.sim.checks.on_link_fault();
    one.sim.checks.links_may_close = other_node == 0;
    one.start(true);
    one.sim.run(200ms);
    EXPECT_EQ(one.ask(other) < 6s, other_node == 0);
    if (other_node == 1) one.expect_all_answers();
  }
}

/// A burst from the first node has a reader on each node, and takes 3 s on the line between them.
class slow_line : public testing::TestWithParam<std::string> {
 protected:
  static constexpr std::size_t burst_messages = 600;

  slow_line() : sim(1, nodes()), local(sim.connect(0)), remote(sim.connect(1)) {
    local.subscribe("bulk");
    remote.subscribe("bulk");
    for (const std::size_t node : {0U, 1U})
      sim.connect(node, {.worker = 1}).serve("work." + std::to_string(node), "q");
    sim.settle();
    sim[1].wire().bytes_per_second = 2'000'000;
  }
  [[nodiscard]] static std::vector<node_options> nodes() {
    node_options near{.workers = 2, .has_gateways = GetParam() == "gateway"};
    near.configure = [](broker::options& rules) {
      rules.gateway_back_pressure = true;
      rules.route.connections_max = GetParam() == "data_connections" ? 2 : 1;
      rules.route.separating_workers_min = GetParam() == "directions" ? 2 : 0;
    };
    node_options far = near;
    far.cluster = near.has_gateways ? 1 : 0;
    return {near, far};
  }
  duration ask(nats_client& caller, std::size_t node) {
    // The result of run_until() is up to a 64th too long, because it advances in growing steps.
    const instant asked_at = sim.now();
    instant answered_at = never;
    caller.on_message = [&](const delivery&) { answered_at = sim.now(); };
    caller.request("work." + std::to_string(node));
    sim.run_until([&] { return answered_at != never; }, 10s);
    caller.on_message = nullptr;
    return answered_at - asked_at;
  }
  void start_burst(unsigned worker) {
    sim.connect(0, {.worker = worker}).flood("bulk", answer_bytes, burst_messages);
  }

  simulation sim;
  nats_client& local;
  nats_client& remote;
};

TEST_P(slow_line, delays_requests_and_answers_by_at_most_a_second) {
  for (const unsigned from : {0U, 1U}) {
    SCOPED_TRACE(from);
    nats_client& caller = sim.connect(from, {.worker = from});
    ask(caller, 1 - from);
    const std::size_t all = remote.received + burst_messages;
    start_burst(from);
    while (remote.received < all) {
      sim.run(300ms);
      EXPECT_LT(ask(caller, 1 - from), 1s);
    }
    sim.run(61s);
  }
}

TEST_P(slow_line, has_its_whole_buffer_without_recent_requests_of_clients) {
  ask(sim.connect(0), 1);
  sim.run(61s);
  sim.connect(1).send("SUB stored x\r\n");
  sim.run(100ms);
  sim.connect(0).send("PUB stored $JS.FC.S.C.1 0\r\n\r\n");
  start_burst(0);
  sim.run_until([&] { return local.received == burst_messages; }, 1s);
}

INSTANTIATE_TEST_SUITE_P(all, slow_line,
                         testing::Values("route", "data_connections", "directions", "gateway"),
                         [](const auto& of) { return of.param; });

}  // namespace
}  // namespace wirebird::simulator
