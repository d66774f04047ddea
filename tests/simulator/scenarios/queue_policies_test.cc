// Local and sticky queue groups. The checker judges losses and the order at each member. The order
// of one key also has to hold behind members that refuse it.
#include "dataplane/auth/rules.hh"
#include "dataplane/broker/options.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr std::size_t key_count = 150;

/// Three nodes with four members each, and a publisher on each worker. Even seeds have parallel
/// connections. The user "denied" may not receive `jobs.*.secret`.
class grouped_tier {
 public:
  /// The number of the member, by key.
  using assignment = std::vector<std::size_t>;

  grouped_tier(std::uint64_t seed, const std::string& queue, const std::set<unsigned>& denied = {})
      : sim(seed, {node_of(seed, 4), node_of(seed, 2), node_of(seed, 1)},
            {.names = {"A"}, .users = {{"denied", "A", deny_secrets}}}) {
    for (unsigned number = 0; number < 12; ++number) {
      const unsigned worker = number % sim[number / 4].options.workers;
      nats_client& member = sim.connect(
          number / 4, {.user = denied.contains(number) ? "denied" : "A", .worker = worker});
      member.serve(number % 3 == 0 ? "jobs.>" : "jobs.*.*", queue);
      member.on_message = [this, number](const delivery& got) {
        receivers.at(std::stoul(std::string(got.subject.substr(5)))).insert(number);
        if (&got.to.owner->home != &got.what.publisher->home) ++crossings;
        std::size_t& newest = newest_[{got.what.publisher->number, got.what.subject}];
        if (std::exchange(newest, got.what.number) > got.what.number) ++overtaken_;
        ++received_;
      };
      members.push_back(&member);
    }
    for (unsigned node = 0; node < 3; ++node)
      for (unsigned worker = 0; worker < sim[node].options.workers; ++worker)
        publishers.push_back(&sim.connect(node, {.worker = worker}));
    sim.settle();
  }

  void forget() {
    receivers.assign(key_count, {});
    received_ = overtaken_ = crossings = 0;
  }
  /// Each publisher sends each key twice.
  void publish_all(const std::string& last_token = "open") {
    forget();
    for (nats_client* const each : publishers)
      for (std::size_t i = 0; i < 2 * key_count; ++i)
        each->publish(subject_of(i / 2, last_token), i % 97 == 0 ? 20'000 : 0, i % 7 == 0);
    sim.run_until([this] { return received_ == 2 * key_count * publishers.size(); });
  }
  /// The same, and each key must reach a single member.
  assignment assign(const std::string& last_token = "open") {
    publish_all(last_token);
    sim.expect(overtaken_ == 0, "order of a key");
    assignment owners;
    for (const std::set<std::size_t>& each : receivers) {
      sim.expect(each.size() == 1, "affinity", "key " + std::to_string(owners.size()));
      owners.push_back(each.empty() ? SIZE_MAX : *each.begin());
    }
    return owners;
  }
  void drop_publishers_of(std::size_t node) {
    std::erase_if(publishers, [&](const nats_client* each) { return &each->home == &sim[node]; });
  }
  /// Stops node 0 while the publishers send requests.
  void stop_under_load() {
    forget();
    sim.script.every(10ms, [this] {
      for (nats_client* const each : publishers)
        if (each->is_open()) each->request(subject_of(sim.choices().below(key_count), "open"));
      return true;
    });
    sim[0].enter_lame_duck(500ms, 3s);
    sim.run_until([this] { return sim[0].has_stopped(); });
    sim.settle();
  }

  std::vector<nats_client*> members;
  std::vector<nats_client*> publishers;
  std::vector<std::set<std::size_t>> receivers{key_count};  ///< by key
  std::size_t crossings = 0;  ///< deliveries on another node than the publisher's
  simulation sim;

 private:
  static std::string subject_of(std::size_t key, const std::string& last_token) {
    return "jobs." + std::to_string(key) + "." + last_token;
  }
  static void deny_secrets(auth::user& one) {
    one.may.emplace().subscribe.deny = {{"jobs.*.secret", ""}};
  }
  static node_options node_of(std::uint64_t seed, unsigned workers) {
    const auto configure = [seed](broker::options& rules) {
      rules.route.connections_max = seed % 2 == 0 ? 16 : 1;
    };
    return {.workers = workers, .configure = configure, .preemption = 50};
  }

  std::size_t received_ = 0;
  std::size_t overtaken_ = 0;
  std::map<std::pair<std::size_t, std::string>, std::size_t> newest_;  ///< by publisher and subject
};

/// Exactly the keys of the members in `gone` have moved, and none to another of them.
void expect_only_moved(const grouped_tier::assignment& before,
                       const grouped_tier::assignment& after, const std::set<unsigned>& gone) {
  for (std::size_t key = 0; key < key_count; ++key) {
    ASSERT_FALSE(gone.contains(static_cast<unsigned>(after[key]))) << key;
    ASSERT_TRUE(after[key] == before[key] || gone.contains(static_cast<unsigned>(before[key])))
        << key;
  }
}

TEST(sticky_group, keeps_its_members_through_lost_frames_reloads_and_broken_routes) {
  for (const std::uint64_t seed : {1U, 2U}) {
    grouped_tier tier(seed, "q~subject");
    const auto owners = tier.assign();
    EXPECT_EQ(std::set(owners.begin(), owners.end()).size(), 12U);
    EXPECT_NE(tier.assign("other"), owners);
    tier.sim.network.faults = {.loss = 5, .duplication = 20, .reordering = 20};
    tier.sim[0].freeze_worker(1, 50ms);
    tier.sim[1].reload([](broker::options& rules) { rules.local_queue_groups.has_all = true; });
    EXPECT_EQ(tier.assign(), owners);
    tier.sim.settle();
    tier.sim.cut_link();
    tier.sim.run(2s);
    tier.sim.settle();
    EXPECT_EQ(tier.assign(), owners);
    EXPECT_FALSE(tier.sim[0].has_logged("affinity"));
  }
}

TEST(sticky_group, moves_at_most_twice_the_share_of_a_member_that_leaves) {
  grouped_tier tier(1, "q~token2");
  tier.publishers = {tier.publishers.front(), tier.publishers.back()};
  const auto owners = tier.assign();
  std::size_t moved = 0;
  for (nats_client* const member : tier.members) {
    member->unsubscribe(*member->subscriptions.front());
    tier.sim.settle();
    const auto without = tier.assign();
    for (std::size_t key = 0; key < key_count; ++key)
      moved += without[key] != owners[key] ? 1U : 0U;
    member->subscribe("jobs.>", "q~token2");
  }
  EXPECT_LE(moved, 2 * key_count);
  tier.sim.settle();
  EXPECT_EQ(tier.assign("other"), owners);
}

TEST(sticky_group, gives_the_keys_of_denied_members_to_the_next_in_rank) {
  std::uint64_t seed = 0;
  for (const std::set<unsigned>& denied :
       {std::set{0U, 5U, 8U}, {1, 2, 4, 6}, {0, 1, 2, 3}, {0, 1, 4, 5, 6, 7, 8, 9, 10, 11}}) {
    grouped_tier tier(++seed, "q~token2", denied);
    const auto owners = tier.assign();
    expect_only_moved(owners, tier.assign("secret"), denied);
  }
}

TEST(sticky_group, gives_the_keys_of_a_silent_node_to_the_next_in_rank_until_it_answers) {
  for (const std::uint64_t seed : {1U, 2U}) {
    grouped_tier tier(seed, "q~token2");
    tier.drop_publishers_of(1);
    const auto owners = tier.assign();
    tier.sim[1].freeze(3s);
    tier.sim.run(1500ms);
    const auto without = tier.assign();
    expect_only_moved(owners, without, {4, 5, 6, 7});
    tier.sim.run(4s);
    tier.sim.settle();
    EXPECT_EQ(tier.assign(), owners);
    tier.sim[1].crash();
    tier.sim.settle();
    EXPECT_EQ(tier.assign(), without);
  }
}

TEST(sticky_group, moves_only_the_keys_of_the_node_in_a_planned_stop) {
  for (const std::uint64_t seed : {1U, 2U}) {
    grouped_tier tier(seed, "q~token2");
    const auto owners = tier.assign();
    tier.drop_publishers_of(0);
    tier.stop_under_load();
    const auto meanwhile = tier.receivers;
    const auto after = tier.assign();
    expect_only_moved(owners, after, {0, 1, 2, 3});
    for (std::size_t key = 0; key < key_count; ++key)
      for (const std::size_t member : meanwhile[key])
        ASSERT_TRUE(member == after[key] || (member < 4 && owners[key] < 4)) << key;
  }
}

TEST(local_group, leaves_its_node_only_if_no_member_there_can_take_the_message) {
  grouped_tier tier(1, "q~local", {0, 1, 2, 4, 5, 6, 7});
  tier.publish_all();
  EXPECT_EQ(tier.crossings, 0U);
  for (const nats_client* const each : tier.members) EXPECT_GT(each->received, key_count / 4);
  tier.publish_all("secret");
  EXPECT_EQ(tier.crossings, 2 * 2 * key_count);  // from the two publishers of node 1
  for (std::size_t number = 8; number < 12; ++number) tier.members[number]->close();
  tier.sim.settle();
  tier.publish_all();
  EXPECT_EQ(tier.crossings, 2 * key_count);
}

TEST(local_group, uses_other_nodes_while_its_members_are_on_standby) {
  grouped_tier tier(1, "q~local");
  tier.publishers.assign(tier.members.begin(), tier.members.end());
  for (nats_client* const each : tier.members)
    each->on_message = [count = each->on_message](const delivery& got) {
      if (!got.to.queue.empty()) count(got);
    };
  tier.stop_under_load();
  EXPECT_GT(tier.crossings, 0U);
}

}  // namespace

}  // namespace wirebird::simulator
