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

void begin_stop(simulation& sim, nats_client& requester, duration with_grace = grace) {
  sim.settle();
  sim.script.every(10ms, [&requester] {
    if (requester.is_open()) requester.request("work");
    return true;
  });
  sim[0].enter_lame_duck(with_grace, length);
}

void finish_stop(simulation& sim) {
  sim.run_until([&] { return sim[0].has_stopped(); }, 30s);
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
  sim.run_until([&] { return behind_leaf.received > 10; }, 5s);
  add_members(sim, 2, 1);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, a_group_with_all_members_on_the_node_follows_the_first_that_reconnects) {
  simulation sim(1, {distant(3), {}});
  const auto members = add_members(sim, 0, 6);
  begin_stop(sim, sim.connect(1));
  sim.run_until([&] { return std::ranges::any_of(members, &client::was_closed); }, 5s);
  add_members(sim, 1, 1);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, a_group_without_a_successor_delays_nothing) {
  constexpr duration long_grace = 10s;
  for (const duration delay : {100ms, 9000ms}) {
    simulation sim(1, {{.workers = 2}});
    nats_client& requester = sim.connect(0);
    add_members(sim, 0, 8, delay);
    begin_stop(sim, requester, long_grace);
    // Nine turns are at most 1 s apart, and a busy client gets another 1.5 s.
    sim.run_until([&] { return !sim[0].is_running(); }, long_grace + 9600ms);
  }
}

TEST(planned_stop, the_last_members_serve_while_two_nodes_stop) {
  simulation sim(1, {distant(2), distant(2), {}});
  const auto members = add_members(sim, 0, 2, 1ms);
  const auto others = add_members(sim, 1, 2, 1ms);
  begin_stop(sim, sim.connect(2));
  sim[1].enter_lame_duck(grace, length);
  const auto have_left = [](const auto& all) {
    return std::ranges::all_of(all, &client::was_closed);
  };
  sim.run_until([&] { return have_left(members) || have_left(others); }, 10s);
  EXPECT_EQ(unanswered(sim, sim.now() - 200ms), 0);
  finish_stop(sim);
}

TEST(planned_stop, a_member_on_standby_serves_without_a_gap_when_the_other_leaves) {
  simulation sim(1, {distant(2), {}, {}});
  const nats_client& member = *add_members(sim, 0, 1, 1ms).front();
  nats_client& other = *add_members(sim, 1, 1, 1ms).front();
  begin_stop(sim, sim.connect(2));
  sim.run(grace + 150ms);
  const std::size_t received = member.received;
  sim.run(200ms);
  EXPECT_EQ(member.received, received);
  other.unsubscribe(*other.subscriptions.front());
  sim.run(400ms);
  EXPECT_GT(member.received, received);
  EXPECT_EQ(unanswered(sim, sim.now() - 100ms), 0);
  finish_stop(sim);
}

/// returns: the time from the last message for a member that has a successor to its close.
duration time_after_last_job(const std::function<void(nats_client&)>& send_job,
                             const std::function<void(nats_client&, const delivery&)>& work) {
  simulation sim(1, {{}, {}});
  nats_client& member = sim.connect(0);
  nats_client& sender = sim.connect(1);
  for (nats_client* const each : {&member, &sim.connect(1)}) each->subscribe("work", "workers");
  instant last_job{};
  member.on_message = [&](const delivery& job) {
    last_job = sim.now();
    work(member, job);
  };
  sim.settle();
  sim.script.every(10ms, [&] {
    send_job(sender);
    return true;
  });
  sim[0].enter_lame_duck(grace, length);
  sim.run_until([&] { return member.was_closed(); }, 5s);
  EXPECT_EQ(sim.count("lame_duck_timeouts"), 0U);
  return sim.now() - last_job;
}

TEST(planned_stop, an_idle_member_leaves_early_only_if_it_is_known_to_owe_no_answer) {
  const auto request = [](nats_client& sender) { sender.request("work"); };
  const auto answers = [](unsigned usual, unsigned to_fifth) {
    return [=, jobs = 0](nats_client& member, const delivery& job) mutable {
      for (unsigned left = ++jobs == 5 ? to_fifth : usual; left > 0; --left)
        member.respond(job.what, std::string(job.reply));
    };
  };
  EXPECT_LT(time_after_last_job(request, answers(1, 1)), grace);
  EXPECT_GE(time_after_last_job(request, answers(1, 2)), grace - 10ms);
  EXPECT_GE(time_after_last_job(request, answers(1, 0)), grace - 10ms);
  EXPECT_LT(time_after_last_job([](nats_client& sender) { sender.publish("work"); }, answers(0, 0)),
            grace * 3 / 4);
}

TEST(planned_stop, a_member_has_a_grace_period_to_read_jobs_without_a_reply_subject) {
  for (const bool resumes : {true, false}) {
    simulation sim(1, {{}, {}});
    nats_client& member = *add_members(sim, 0, 1).front();
    nats_client& other = *add_members(sim, 1, 1).front();
    sim.settle();
    member.stop_reading();
    sim[0].enter_lame_duck(3s, length);
    sim.run(2900ms);
    other.flood("work", 10, 40);
    sim.run(2s);
    EXPECT_TRUE(member.is_open_at_server());
    if (resumes) member.resume_reading();
    sim.run_until([&] { return !sim[0].is_running(); }, resumes ? 200ms : 1200ms);
    finish_stop(sim);
    EXPECT_EQ(member.received + other.received, 40U);
  }
}

TEST(planned_stop, a_busy_member_with_two_answers_finishes_an_unusually_slow_request) {
  simulation sim(1, {{}, {}});
  nats_client& member = *add_members(sim, 0, 1, 1ms).front();
  add_members(sim, 1, 1, 1ms);
  std::size_t finished = 0;
  begin_stop(sim, sim.connect(1), 3s);
  member.on_message = [&, slow_from = sim.now() + 2800ms](const delivery& job) mutable {
    const bool is_slow = sim.now() >= slow_from;
    if (is_slow) slow_from = never;
    sim.responses.after(is_slow ? 2900ms : 50ms,
                        [&, &request = job.what, reply = std::string(job.reply)] {
                          if (member.is_open()) ++finished;
                          member.respond(request, reply);
                        });
  };
  finish_stop(sim);
  EXPECT_EQ(finished, member.received);
}

TEST(planned_stop, a_member_with_a_late_first_request_serves_on_and_lets_the_next_one_pass) {
  simulation sim(1, {{}, {}});
  const nats_client& proven = *add_members(sim, 0, 1, 1ms).front();
  nats_client& late = sim.connect(0);
  add_members(sim, 1, 1, 1ms);
  begin_stop(sim, sim.connect(1), 4s);
  sim.run(3500ms);
  late.serve("work", "workers", 1ms);
  sim.run_until([&] { return proven.was_closed(); }, 2500ms);
  const std::size_t received = late.received;
  sim.run(200ms);
  EXPECT_GT(late.received, received);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, a_member_with_more_requests_than_the_ledger_holds_answers_all) {
  simulation sim(1, {{}, {}});
  nats_client& member = sim.connect(0);
  member.subscribe("work", "workers");
  nats_client& requester = sim.connect(1);
  requester.on_message = [&](const delivery& answer) { requester.unsubscribe(answer.to); };
  member.on_message = [&](const delivery& job) {
    sim.responses.after(member.received > 4500 ? 2900ms : 100ms,
                        [&, &request = job.what, reply = std::string(job.reply)] {
                          member.respond(request, reply);
                        });
  };
  sim.settle();
  sim[0].enter_lame_duck(3s, length);
  requester.request("work");
  sim.run(2400ms);
  for (unsigned i = 1; i <= 4600; ++i) {
    requester.request("work");
    if (i % 100 == 0) sim.run(1ms);
  }
  sim.run(10ms);
  add_members(sim, 1, 1);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, requesters_are_closed_between_their_requests) {
  simulation sim(1, {{.workers = 2}, {}});
  add_members(sim, 1, 1, 700ms);
  for (unsigned i = 0; i < 6; ++i) {
    nats_client& requester = sim.connect(0, {.worker = i % 2});
    requester.on_message = [&sim, &requester](const delivery&) {
      sim.script.after(100ms, [&requester] {
        if (requester.is_open()) requester.request("work");
      });
    };
  }
  sim.settle();
  for (const auto& each : sim.clients)
    if (&each->home == &sim[0]) static_cast<nats_client&>(*each).request("work");
  sim[0].enter_lame_duck(grace, length);
  finish_stop(sim);
  EXPECT_EQ(unanswered(sim), 0);
}

TEST(planned_stop, requests_that_never_end_delay_nothing) {
  constexpr duration long_grace = 10s;
  simulation sim(1, {{}, {}});
  add_members(sim, 1, 1, 100ms);
  sim.connect(0).subscribe("work");
  nats_client& without_responder = sim.connect(0);
  begin_stop(sim, sim.connect(0), long_grace);
  sim.script.every(200ms, [&] {
    without_responder.request("nobody");
    return true;
  });
  sim.run_until([&] { return !sim[0].is_running(); }, long_grace + 4s);
  EXPECT_EQ(sim.count("lame_duck_timeouts"), 1U);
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
  EXPECT_GT(member.received, 0U);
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
