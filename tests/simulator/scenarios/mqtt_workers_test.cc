// Healthy members of a shared subscription get each job once, also during a planned stop.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

class mqtt_workers : public ::testing::Test {
 protected:
  /// The worker takes one stored job at a time, for 1 to 3 s.
  mqtt_client& add_worker(std::size_t node, unsigned qos) {
    auto& worker = sim.connect_as<mqtt_client>(node, {}, mqtt_options{.receive_maximum = 1});
    worker.acknowledges = false;
    worker.on_message = [this, &worker](const mqtt_delivery& job) {
      ++runs[job.what];
      sim.script.after(1s + static_cast<int>(sim.choices().below(2000)) * 1ms,
                       [&worker, job] { worker.acknowledge(job); });
    };
    worker.subscribe("$share/g/jobs", qos);
    return worker;
  }

  void add_job(unsigned qos) {
    source.publish("jobs", qos);
    ++jobs;
  }

  /// Stops node 1 under a load of 4 jobs a second. returns: how long that takes.
  duration stop_under_load(unsigned qos) {
    add_worker(0, qos);
    add_worker(0, qos);
    sim.settle();
    sim.script.every(250ms, [this, qos] {
      add_job(qos);
      return sim[1].is_running();
    });
    sim.run(2s);
    sim[1].enter_lame_duck(grace, 110s);
    return sim.run_until([this] { return !sim[1].is_running(); }, 2min);
  }

  void expect_each_job_once() {
    sim.run_until([this] { return runs.size() == jobs; }, 10min);
    sim.run(35s);
    EXPECT_EQ(runs.size(), jobs);
    EXPECT_EQ(std::ranges::count_if(runs, [](const auto& each) { return each.second > 1; }), 0);
  }

  static constexpr duration grace = 10s;
  simulation sim{1, {{.has_mqtt = true, .has_engine = true}, {.has_mqtt = true}}};
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
  mqtt_client& source = sim.connect_as<mqtt_client>(0, {});
  std::map<const message*, unsigned> runs;
  std::size_t jobs = 0;
};

TEST_F(mqtt_workers, two_hundred_repeat_no_job_of_a_backlog_that_outlasts_ack_wait) {
  for (unsigned i = 0; i < 200; ++i) add_worker(0, 1);
  sim.settle();
  while (jobs < 4000) add_job(1);
  expect_each_job_once();
}

TEST_F(mqtt_workers, with_qos_0_need_no_grace_period_each) {
  for (unsigned i = 0; i < 6; ++i) add_worker(1, 0);
  EXPECT_LT(stop_under_load(0), grace + 6 * 1s);
  expect_each_job_once();
}

TEST_F(mqtt_workers, with_qos_1_leave_when_they_have_finished_their_jobs) {
  for (unsigned i = 0; i < 6; ++i) add_worker(1, 1);
  EXPECT_LT(stop_under_load(1), grace + 6 * 4s);
  expect_each_job_once();
}

TEST_F(mqtt_workers, that_publish_results_keep_their_grace_period) {
  auto& service = sim.connect_as<mqtt_client>(1, {});
  service.subscribe("$share/g/jobs");
  service.on_message = [&](const mqtt_delivery& job) {
    sim.script.after(grace - 2s, [this, &service, job] {
      if (!service.is_open()) return;
      service.publish("results");
      ++runs[job.what];
    });
  };
  stop_under_load(0);
  expect_each_job_once();
}

}  // namespace

}  // namespace wirebird::simulator
