// Retained values, sessions and imports of MQTT with slow and failing storage.
// WIREBIRD_MQTT_SEEDS sets the number of seeds.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <cstdlib>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

/// Node 0 has the storage, node 1 is close to it, and node 2 is far from both.
class mqtt_cluster : public ::testing::TestWithParam<unsigned> {
 protected:
  mqtt_cluster() {
    engine.delay = below(3) * 40ms;
    engine.write_delay = below(3) * 30ms;
  }

  unsigned below(unsigned limit) { return static_cast<unsigned>(sim.choices().below(limit)); }
  [[nodiscard]] static bool has_faults() { return GetParam() % 2 == 0; }

  /// Tries until the server admits the client.
  mqtt_client& log_in(std::size_t node, const mqtt_options& session = {}, const char* user = "A") {
    for (int attempt = 1;; ++attempt) {
      auto& made = sim.connect_as<mqtt_client>(node, {.user = user}, session);
      made.may_be_closed = has_faults();
      sim.run_until([&made] { return made.connack || !made.is_open(); });
      sim.expect(attempt < 30, "progress", "no login succeeds");
      if (made.connack == 0U || attempt == 30) return made;
    }
  }

  /// With even seeds, one in so many requests with this prefix fails.
  void start_faults(unsigned one_in, const char* prefix = "") {
    if (!has_faults()) return;
    engine.fault = [=, this](const engine_message& request) {
      if (request.reply.empty() || !request.subject.starts_with(prefix) || below(one_in) > 0)
        return storage_fault::none;
      return static_cast<storage_fault>(1 + below(3));
    };
  }

  /// Waits for the timeouts of lost requests, and for what follows them.
  void recover() {
    engine.fault = nullptr;
    sim.run(15s);
    sim.settle();
  }

  void expect_consumers(std::size_t count) {
    sim.expect(engine.consumers() == count, "consumers of clean sessions",
               std::to_string(engine.consumers()) + " exist instead of " + std::to_string(count));
  }

  simulation sim{GetParam(),
                 {{.workers = 2, .has_mqtt = true, .has_engine = true},
                  {.has_mqtt = true},
                  {.wire = {.delay = 100ms}, .has_mqtt = true}},
                 {.names = {"A", "B"}, .imports = {{"B", "A", "meter.*"}}}};
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
};

TEST_P(mqtt_cluster, subscribers_end_with_the_newest_values) {
  std::vector<mqtt_client*> doors;
  std::vector<mqtt_client*> readers;
  for (unsigned i = 0; i < 9; ++i) {
    doors.push_back(&log_in(i / 3));
    readers.push_back(&log_in(i / 3));
  }
  start_faults(20, "$JS.API.");
  for (unsigned round = 0; round < 6; ++round) {
    const std::string house = "house" + std::to_string(round) + "/";
    for (unsigned i = 0; i < 27; ++i)
      sim.script.after(below(600) * 1ms, [=, door = doors[i % 9]] {
        door->publish(house + std::to_string(i % 9), i % 3, true);
      });
    for (unsigned i = 0; i < 2; ++i)
      sim.script.after(below(900) * 1ms, [=, this, reader = readers[(round + 4 * i) % 9]] {
        reader->subscribe(house + "+", below(3));
      });
    sim.run(2s);
  }
  recover();
}

TEST_P(mqtt_cluster, a_failed_lookup_is_repeated_for_a_subscriber_with_a_backlog) {
  mqtt_client& door = log_in(0);
  mqtt_client& reader = log_in(1 + below(2));
  reader.acknowledges = false;
  reader.subscribe("other", 1);
  sim.run(2s);
  door.publish("other", 1);
  for (unsigned qos = 0; qos < 3; ++qos) door.publish("house/" + std::to_string(qos), qos, true);
  sim.run(10s);
  engine.fault = [](const engine_message& request) {
    return request.subject.ends_with("STREAM.INFO.$MQTT_rmsgs") ? storage_fault::lost_request
                                                                : storage_fault::none;
  };
  reader.subscribe("house/+", 1);
  sim.run(2s);
  engine.fault = nullptr;
  sim.run(12s);
  EXPECT_EQ(std::ranges::count_if(reader.received, &mqtt_delivery::is_retained), 3);
  reader.reset();
  recover();
}

TEST_P(mqtt_cluster, a_session_gets_its_unacknowledged_messages_first) {
  const mqtt_options session{"lamp", false};
  mqtt_client* lamp = &log_in(below(3), session);
  lamp->subscribe("set/1", 1);
  lamp->subscribe("set/2", 2);
  sim.run(2s);
  sim.settle();
  start_faults(12);
  for (unsigned round = 0; round < 8; ++round) {
    mqtt_client& source = log_in(below(3));
    lamp->acknowledges = below(3) == 0;
    for (unsigned i = 0; i < 6; ++i) {
      source.publish("set/" + std::to_string(1 + i % 2), 1 + i % 2);
      sim.run(below(500) * 1ms);
    }
    if (below(2) == 0)
      lamp->reset();
    else
      lamp->disconnect();
    source.publish("set/1", 1);
    sim.run(300ms);
    lamp = &log_in(below(3), session);
  }
  lamp->reset();
  recover();
  EXPECT_TRUE(log_in(0, session).has_session);
  recover();
}

TEST_P(mqtt_cluster, each_qos_gets_the_messages_of_an_import) {
  std::vector<const subscription*> all;
  all.reserve(6);
  for (unsigned i = 0; i < 6; ++i)
    all.push_back(&log_in(below(3), {}, i < 3 ? "B" : "A").subscribe("meter/+", i % 3));
  sim.settle();
  start_faults(10);
  for (unsigned i = 0; i < 9; ++i) log_in(below(3)).publish("meter/1", i % 3);
  recover();
  EXPECT_EQ(all[1]->received, all[0]->received);
  EXPECT_EQ(all[2]->received, all[0]->received);
}

TEST_P(mqtt_cluster, only_connected_clean_sessions_keep_their_consumers) {
  const subscription& kept = log_in(2).subscribe("kept", 1);
  log_in(1).subscribe("stopped", 1);
  sim.settle();
  start_faults(6);
  for (unsigned i = 0; i < 12; ++i) {
    mqtt_client& visitor = log_in(below(3));
    visitor.subscribe("visit/#", 1 + below(2));
    sim.run(below(600) * 1ms);
    if (below(2) == 0) visitor.unsubscribe("visit/#");
    sim.run(below(300) * 1ms);
    visitor.reset();
  }
  recover();
  expect_consumers(2);
  sim[1].stop();
  recover();
  expect_consumers(1);
  engine.restart(2min, 0);
  sim.run(130s);
  log_in(0).publish("kept", 1);
  recover();
  EXPECT_EQ(kept.received, 1U);
}

/// Workers that share the topic `jobs` with QoS 1.
class mqtt_group : public mqtt_cluster {
 protected:
  /// The worker acknowledges one job after another. With `never_done`, it hangs.
  mqtt_client& add_worker(std::size_t node, duration job_time, const mqtt_options& session = {}) {
    mqtt_client& made = log_in(node, session);
    made.may_be_closed = true;
    made.acknowledges = false;
    made.on_message = [this, &made, job_time,
                       busy_until = instant()](const mqtt_delivery& job) mutable {
      if (job_time == never_done) return;
      busy_until = std::max(busy_until, sim.time.now()) + job_time;
      sim.script.after(busy_until - sim.time.now(), [this, &made, job] {
        if (!made.is_open()) return;
        made.acknowledge(job);
        if (job.qos == 1) ++finished[job.what];
      });
    };
    const subscription& joined = made.subscribe("$share/g/jobs", 1);
    sim.run_until([&] { return joined.confirmed || !made.is_open(); });
    return made;
  }

  void add_jobs(mqtt_client& source, unsigned count) {
    for (unsigned i = 0; i < count; ++i) jobs.push_back(&source.publish("jobs", 1));
  }

  /// returns: how many jobs that the server has acknowledged no worker has finished.
  [[nodiscard]] std::ptrdiff_t open_jobs() const {
    return std::ranges::count_if(
        jobs, [this](const message* each) { return each->confirmed && !finished.contains(each); });
  }

  static constexpr duration never_done = duration::max();
  std::vector<const message*> jobs;
  std::map<const message*, unsigned> finished;
};

TEST_P(mqtt_group, no_acknowledged_job_is_lost) {
  add_worker(0, below(3) * 40ms, {"keeper", false});
  std::vector<mqtt_client*> others;
  for (unsigned i = 0; i < 6; ++i) {
    const std::array<duration, 3> job_times{1ms, 700ms, never_done};
    others.push_back(
        &add_worker(1 + i % 2, job_times[below(3)], {"worker" + std::to_string(i), below(2) == 0}));
  }
  start_faults(30, "$JS.API.");
  mqtt_client& source = log_in(0);
  for (unsigned round = 0; round < 5; ++round) {
    add_jobs(source, 60);
    sim.run(below(400) * 1ms);
    if (round == 0) others[below(6)]->unsubscribe("$share/g/jobs");
    if (mqtt_client& leaving = *others[below(6)]; round == 1 || round == 2)
      round == 1 ? leaving.reset() : leaving.disconnect();
    if (round < 3) continue;
    node& stopping = sim[round - 2];
    const unsigned way = (GetParam() + round) % 3;
    if (way == 0) stopping.stop();
    if (way == 1) stopping.crash();
    if (way == 2) stopping.enter_lame_duck(1s, 5s);
  }
  engine.fault = nullptr;
  sim.run(1s);
  sim.run_until([this] { return open_jobs() == 0; }, 10min);
  EXPECT_EQ(finished.size(), jobs.size());
}

TEST_P(mqtt_group, slow_workers_repeat_no_job_and_a_hung_one_delays_only_its_own) {
  const mqtt_client& hung = add_worker(below(3), never_done);
  for (unsigned i = 0; i < 2; ++i) add_worker(below(3), 300ms + below(200) * 1ms);
  add_jobs(log_in(below(3)), 400);
  sim.run(25s);
  EXPECT_GE(finished.size(), 90U);
  EXPECT_LE(hung.received.size(), 1024U / 4);
  sim.run_until([this] { return open_jobs() == 0; }, 10min);
  sim.run(1min);
  EXPECT_EQ(finished.size(), jobs.size());
  EXPECT_TRUE(std::ranges::all_of(finished, [](const auto& each) { return each.second == 1; }));
}

unsigned seed_count() {
  const char* const text = std::getenv("WIREBIRD_MQTT_SEEDS");
  return text == nullptr ? 4 : static_cast<unsigned>(std::stoul(text));
}

INSTANTIATE_TEST_SUITE_P(seed, mqtt_cluster, ::testing::Range(1U, 1 + seed_count()),
                         ::testing::PrintToStringParamName());

INSTANTIATE_TEST_SUITE_P(seed, mqtt_group, ::testing::Range(1U, 1 + seed_count()),
                         ::testing::PrintToStringParamName());

TEST(mqtt_server, that_never_returns_leaves_no_consumer_of_a_clean_session) {
  simulation sim(1, {{.has_mqtt = true, .has_engine = true}});
  const storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
  sim.connect_as<mqtt_client>(0, {}).subscribe("clean", 1);
  sim.connect_as<mqtt_client>(0, {}, mqtt_options{"kept", false}).subscribe("kept", 1);
  sim.settle();
  sim[0].crash();
  sim.run(23h);
  EXPECT_EQ(engine.consumers(), 2U);
  sim.run(2h);
  EXPECT_EQ(engine.consumers(), 1U);
}

TEST(mqtt_server, repeats_a_failed_lookup_that_ends_during_the_catch_up_of_another_filter) {
  simulation sim(1, {{.has_mqtt = true, .has_engine = true}, {}});
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
  sim.connect_as<mqtt_client>(0, {}).publish("door", 1, true);
  engine.delay = 100ms;
  for (duration pause = 600ms; pause < 1400ms; pause += 100ms) {
    auto& reader = sim.connect_as<mqtt_client>(0, {});
    sim.settle();
    engine.fault = [left = 2](const engine_message& request) mutable {
      const bool fails = request.subject.ends_with("GET.$MQTT_rmsgs") &&
                         request.payload.find(left == 2 ? "other" : "door") != std::string::npos &&
                         left-- > 0;
      return fails ? storage_fault::unavailable : storage_fault::none;
    };
    reader.subscribe("other");
    sim.run(pause);
    reader.subscribe("door");
    sim.run(10s);
    EXPECT_EQ(reader.received.size(), 1U) << pause / 1ms;
  }
}

}  // namespace

}  // namespace wirebird::simulator
