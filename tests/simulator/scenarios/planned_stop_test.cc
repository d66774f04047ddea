// Node 0 enters lame duck mode. The checker's rule "planned stop" judges the requests.
#include "dataplane/broker/options.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr duration grace = 1s;
constexpr duration length = 29s;

node_options distant(unsigned workers) {
  return {.workers = workers, .wire = {.delay = 20ms}};
}

std::vector<nats_client*> add_members(simulation& sim, std::size_t at, unsigned count,
                                      duration delay = 900ms) {
  std::vector<nats_client*> members;
  for (unsigned i = 0; i < count; ++i) {
    members.push_back(&sim.connect(at, {.worker = i % sim[at].options.workers}));
    members.back()->serve("work", "workers", delay);
  }
  return members;
}

void begin_stop(simulation& sim, nats_client& requester) {
  sim.settle();
  sim.script.every(10ms, [&requester] {
    requester.request("work");
    return true;
  });
  sim[0].enter_lame_duck(grace, length);
}

void finish_stop(simulation& sim) {
  sim.run_until([&] { return sim[0].has_stopped(); }, 15s);
  sim.settle();
}

std::ptrdiff_t unanswered(const simulation& sim, instant sent_before = never) {
  return std::ranges::count_if(sim.record.messages, [&](const message& each) {
    return each.inbox != nullptr && each.responses == 0 && each.sent.time < sent_before;
  });
}

TEST(planned_stop, slow_members_on_all_workers_answer_through_an_import) {
  for (const unsigned connections : {0U, 1U, 16U}) {
    node_options stopping = distant(4);
    stopping.configure = [=](broker::options& rules) { rules.route.connections_max = connections; };
    simulation sim(connections, {stopping, {.workers = 2}, {}},
                   {.names = {"A", "B"}, .imports = {{"B", "A", "work", "", true}}});
    add_members(sim, 0, 8);
    add_members(sim, 1, 1);
    sim.connect(1).subscribe("*");
    begin_stop(sim, sim.connect(2, {.user = "B"}));
    finish_stop(sim);
    EXPECT_EQ(sim.count("lame_duck_timeouts"), 0U);
  }
}

TEST(planned_stop, a_member_behind_a_gateway_takes_over) {
  simulation sim(1, {{.workers = 2, .has_gateways = true},
                     {.cluster = 1, .has_gateways = true},
                     {.cluster = 2, .has_gateways = true, .wire = {.delay = 20ms}}});
  sim.run(3s);  // the round trips make node 0 the first choice
  const nats_client& leaving = *add_members(sim, 0, 2).front();
  add_members(sim, 2, 1);
  begin_stop(sim, sim.connect(1));
  finish_stop(sim);
  EXPECT_GT(leaving.received, 0U);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, another_leaf_node_takes_over_across_the_hub) {
  for (const std::uint64_t seed : {1U, 2U, 3U}) {
    simulation sim(seed, {{.workers = 2, .cluster = 1, .hub = 0},
                          {.cluster = 2, .hub = 0},
                          distant(1),
                          distant(2),
                          distant(1)});
    add_members(sim, 0, 2);
    add_members(sim, 1, 1);
    sim.connect(1).subscribe("*");
    begin_stop(sim, sim.connect(2));
    finish_stop(sim);
  }
}

TEST(planned_stop, a_hub_waits_for_the_members_of_its_leaf_node) {
  simulation sim(1, {{.workers = 2}, {.cluster = 1, .hub = 0}});
  sim.add_node(distant(1));
  const nats_client& behind_leaf = *add_members(sim, 1, 1).front();
  add_members(sim, 0, 1);
  begin_stop(sim, sim.connect(2));
  sim.run_until([&] { return behind_leaf.received > 100; }, 5s);
  add_members(sim, 2, 1);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, a_group_with_all_members_on_the_node_follows_the_first_that_reconnects) {
  simulation sim(1, {distant(3), {}});
  const auto members = add_members(sim, 0, 3);
  begin_stop(sim, sim.connect(1));
  sim.run_until([&] { return std::ranges::any_of(members, &client::was_closed); }, 5s);
  sim.run(2s);
  add_members(sim, 1, 1);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, the_last_members_serve_while_two_nodes_stop) {
  simulation sim(1, {distant(2), distant(2), {}});
  const auto members = add_members(sim, 0, 2, 1ms);
  const auto others = add_members(sim, 1, 2, 1ms);
  begin_stop(sim, sim.connect(2));
  sim[1].enter_lame_duck(grace, length);
  sim.run_until([&] { return members[0]->was_closed() || others[0]->was_closed(); }, 10s);
  EXPECT_TRUE(members[1]->was_closed() && others[1]->was_closed());
  EXPECT_EQ(unanswered(sim, sim.now() - 200ms), 0);
  finish_stop(sim);
}

TEST(planned_stop, a_member_on_standby_serves_without_a_gap_when_the_other_leaves) {
  simulation sim(1, {distant(2), {}, {}});
  const nats_client& member = *add_members(sim, 0, 1, 1ms).front();
  nats_client& other = *add_members(sim, 1, 1, 1ms).front();
  begin_stop(sim, sim.connect(2));
  sim.run(650ms);
  const std::size_t received = member.received;
  sim.run(200ms);
  EXPECT_EQ(member.received, received);
  other.unsubscribe(*other.subscriptions.front());
  sim.run(400ms);
  EXPECT_EQ(unanswered(sim, sim.now() - 100ms), 0);
  finish_stop(sim);
}

TEST(planned_stop, a_member_that_subscribes_for_each_job_finishes_the_last) {
  simulation sim(1, {{}, {}});
  nats_client& member = *add_members(sim, 0, 1, 800ms).front();
  add_members(sim, 1, 1);
  member.on_message = [&](const delivery& job) {
    member.unsubscribe(job.to);
    sim.script.after(801ms, [&] { member.serve("work", "workers", 800ms); });
  };
  sim.settle();
  nats_client& requester = sim.connect(1);
  sim.script.after(400ms, [&] {
    sim.script.every(1ms, [&] {
      requester.request("work");
      return true;
    });
  });
  sim[0].enter_lame_duck(grace, length);
  finish_stop(sim);
  EXPECT_EQ(member.received, 1U);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, a_plain_service_is_closed_after_its_answer) {
  simulation sim(1, {{}, {}});
  sim.connect(0).serve("work", "", 400ms);
  nats_client& requester = sim.connect(1);
  sim.settle();
  sim[0].enter_lame_duck(grace, length);
  requester.request("work");
  sim.run(900ms);
  requester.request("work");
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, the_route_stays_until_its_peer_has_the_last_input) {
  simulation sim(1, {{.workers = 2}, {}});
  nats_client& reader = sim.connect(1);
  nats_client& writer = sim.connect(0);
  reader.subscribe("news");
  sim.settle();
  sim[1].freeze(3s);
  writer.flood("news", 1000, 20);
  sim[0].enter_lame_duck(100ms, length);
  sim.run(2900ms);
  EXPECT_TRUE(writer.was_closed() && sim[0].is_running());
  finish_stop(sim);
  EXPECT_EQ(reader.received, 20U);
  EXPECT_EQ(sim.count("lame_duck_timeouts"), 0U);
}

TEST(planned_stop, a_subscriber_waits_for_a_worker_that_begins_late) {
  simulation sim(1, {{.workers = 2}});
  nats_client& reader = sim.connect(0, {.worker = 0});
  nats_client& writer = sim.connect(0, {.worker = 1});
  reader.subscribe("news");
  sim.settle();
  sim[0].freeze_worker(1, 300ms);
  writer.publish("news");
  writer.close();
  sim[0].enter_lame_duck(10ms, length);
  finish_stop(sim);
  EXPECT_EQ(reader.received, 1U);
}

TEST(planned_stop, the_deadline_cuts_off_a_busy_member) {
  simulation sim(1, {{}, {}});
  add_members(sim, 0, 1);
  add_members(sim, 1, 1);
  sim.settle();
  sim[0].enter_lame_duck(100ms, 200ms);
  sim.run_until([&] { return !sim[0].is_running(); }, 310ms);
  EXPECT_EQ(sim.count("lame_duck_timeouts"), 1U);
}

}  // namespace

}  // namespace wirebird::simulator
