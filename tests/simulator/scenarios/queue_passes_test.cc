// A job whose member has left or may not read it reaches the member behind each kind of link. The
// checker sees to it that no job is repeated, for the group or for a plain subscriber.
#include "dataplane/auth/rules.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr unsigned near_workers = 3;

/// The jobs are published on the first node, and the spare member is on the last one.
struct topology {
  const char* name;
  std::vector<node_options> nodes;
  std::size_t failing = 0;  ///< the node whose members leave or refuse
};

std::ostream& operator<<(std::ostream& out, const topology& one) {
  return out << one.name;
}

node_options in(unsigned cluster, bool has_gateways, std::optional<unsigned> hub = {}) {
  node_options made{.workers = near_workers, .lane_bytes = 8192, .preemption = 100};
  made.cluster = cluster;
  made.has_gateways = has_gateways;
  made.hub = hub;
  return made;
}

std::vector<topology> topologies() {
  const node_options plain = in(0, false);
  return {
      {"route", {plain, plain}},
      {"leaf", {plain, in(1, false, 0)}},
      {"hub", {in(1, false, 0), plain}},
      {"gateway", {in(0, true), in(1, true)}},
      {"leaf_of_a_cluster", {plain, plain, in(1, false, 0)}},
      {"cluster_of_hubs", {in(1, false, 0), plain, plain}},
      {"other_leaf_of_the_hub", {in(1, false, 0), plain, in(2, false, 0)}},
      {"leaf_behind_a_gateway", {in(0, true), in(1, true), in(2, false, 1)}},
      {"back_to_the_hub", {plain, in(1, false, 0), in(2, false, 0)}, 1},
      {"back_to_the_spoke", {in(1, false, 0), plain, in(2, false, 1)}, 1},
      {"back_from_a_spoke_cluster", {plain, in(1, false, 0), in(1, false, 0), in(2, false, 0)}, 1},
      {"route_then_hub", {in(1, false, 0), in(1, false, 0), plain}, 1},
      {"route_then_gateway", {in(0, true), in(0, true), in(1, true)}, 1},
      {"gateway_then_gateway", {in(0, true), in(1, true), in(2, true)}, 1}};
}

void deny_secrets(auth::user& one) {
  one.may.emplace().subscribe.deny = {{"jobs.secret", ""}};
}

/// The second parameter says whether the spare member's node has a plain subscriber.
class queue_passes : public testing::TestWithParam<std::tuple<topology, bool>> {
 protected:
  /// `send_jobs` adds the nearer members, and returns the number of jobs that it has published.
  template <typename Scenario>
  void run(const Scenario& send_jobs) {
    const auto& [shape, has_plain] = GetParam();
    for (auto [seed, last] = support::seeds_up_to(2); seed <= last; ++seed) {
      simulation sim(seed, shape.nodes, {.names = {"A"}, .users = {{"denied", "A", deny_secrets}}});
      members_ = {&sim.connect(shape.nodes.size() - 1)};
      members_.front()->subscribe("jobs.*", "q");
      nats_client& audit = sim.connect(shape.nodes.size() - 1);
      audit.subscribe(has_plain ? "jobs.>" : "other");
      publishers_.clear();
      for (unsigned worker = 0; worker < near_workers; ++worker)
        publishers_.push_back(&sim.connect(0, {.worker = worker}));
      const std::size_t jobs = send_jobs(sim);
      sim.settle();
      std::size_t received = 0;
      for (const nats_client* const each : members_) received += each->received;
      const std::size_t lost = sim.count("queue_messages_lost");
      EXPECT_EQ(received + lost, jobs) << "seed " << seed;
      EXPECT_EQ(audit.received, has_plain ? jobs : 0) << "seed " << seed;
      EXPECT_EQ(lost, 0U) << "seed " << seed;
      // A member on the worker of the link that brings the jobs leaves without this count.
      EXPECT_TRUE(shape.failing > 0 || sim.count("queue_members_vanished") > 0) << "seed " << seed;
    }
  }
  std::size_t publish(std::size_t each) {
    for (nats_client* const publisher : publishers_)
      for (std::size_t i = 0; i < each; ++i) publisher->publish("jobs.secret", 300, i % 5 == 0);
    return each * publishers_.size();
  }

  std::vector<nats_client*> members_;
  std::vector<nats_client*> publishers_;
};

TEST_P(queue_passes, from_a_member_that_leaves) {
  run([this](simulation& sim) {
    const std::size_t failing = std::get<0>(GetParam()).failing;
    nats_client& member = *members_.emplace_back(&sim.connect(failing, {.worker = 1}));
    std::size_t jobs = 0;
    for (int turn = 0; turn < 3; ++turn) {
      subscription& joined = member.subscribe("jobs.*", "q");
      sim.settle();
      // The member leaves while jobs for it wait in front of full lanes.
      sim[failing].freeze_worker(1, 5ms);
      jobs += publish(100);
      sim.run(3ms);
      member.unsubscribe(joined);
      sim[failing].freeze_worker(0, 5ms);
      sim[failing].freeze_worker(2, 5ms);
      sim.settle();
    }
    return jobs;
  });
}

TEST_P(queue_passes, from_members_that_refuse) {
  const auto send_jobs = [this](simulation& sim) {
    const std::size_t failing = std::get<0>(GetParam()).failing;
    // Every worker of the failing node's cluster has one, so the link is on a worker that refuses.
    for (std::size_t number = 0; number < sim.nodes.size(); ++number)
      if (sim[number].options.cluster == sim[failing].options.cluster)
        for (unsigned worker = 0; worker < near_workers; ++worker)
          sim.connect(number, {.user = "denied", .worker = worker}).subscribe("jobs.*", "q");
    sim.settle();
    return publish(20);
  };
  run(send_jobs);
}

TEST(queue_passes_from_a_hub, reach_another_server_of_the_spoke_cluster) {
  for (auto [seed, last] = support::seeds_up_to(2); seed <= last; ++seed) {
    simulation sim(seed, {in(0, false), in(1, false, 0), in(1, false, 0)},
                   {.names = {"A"}, .users = {{"denied", "A", deny_secrets}}});
    sim.connect(1, {.user = "denied"}).subscribe("jobs.*", "q");
    nats_client& member = sim.connect(2);
    member.subscribe("jobs.*", "q");
    nats_client& audit = sim.connect(2);
    audit.subscribe("jobs.>");
    nats_client& publisher = sim.connect(0);
    sim.settle();
    for (int i = 0; i < 60; ++i) publisher.publish("jobs.secret", 300, i % 5 == 0);
    sim.settle();
    EXPECT_EQ(member.received, 60U) << "seed " << seed;
    EXPECT_EQ(audit.received, 60U) << "seed " << seed;
  }
}

TEST_P(queue_passes, end_when_all_members_refuse) {
  const topology& shape = std::get<0>(GetParam());
  simulation sim(1, shape.nodes, {.names = {"A"}, .users = {{"denied", "A", deny_secrets}}});
  for (std::size_t number = 0; number < shape.nodes.size(); ++number)
    sim.connect(number, {.user = "denied"}).subscribe("jobs.*", "q");
  nats_client& audit = sim.connect(shape.nodes.size() - 1);
  audit.subscribe(std::get<1>(GetParam()) ? "jobs.>" : "other");
  publishers_ = {&sim.connect(0)};
  sim.settle();
  const std::size_t jobs = publish(20);
  sim.settle();
  EXPECT_EQ(sim.count("queue_messages_lost"), jobs);
  EXPECT_EQ(audit.received, std::get<1>(GetParam()) ? jobs : 0);
}

INSTANTIATE_TEST_SUITE_P(, queue_passes,
                         testing::Combine(testing::ValuesIn(topologies()), testing::Bool()),
                         [](const auto& cell) {
                           return std::string(std::get<0>(cell.param).name) +
                                  (std::get<1>(cell.param) ? "_with_plain_interest" : "");
                         });

}  // namespace

}  // namespace wirebird::simulator
