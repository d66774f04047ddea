// Leaf nodes and gateways in random topologies, with delays, cuts and reconnects, from a seed.
#include "tests/broker/links/link_traffic.hh"
#include "tests/support/seeds.hh"

namespace wirebird::broker {
namespace {

struct topology {
  bool has_gateways = false;
  bool has_leaf_nodes = false;
};

/// One cluster or a supercluster, with a tree of leaf clusters below it.
std::vector<cluster_plan> any_clusters(topology shape, random& choices) {
  const std::size_t roots = shape.has_gateways ? 2 + choices.below(2) : 1;
  std::vector<cluster_plan> plans(roots + (shape.has_leaf_nodes ? 1 + choices.below(3) : 0));
  for (std::size_t i = 0; i < plans.size(); ++i) {
    plans[i].servers = 1 + choices.below(3);
    plans[i].has_gateways = shape.has_gateways && i < roots;
    if (i >= roots) plans[i].hub = choices.below(i);
  }
  return plans;
}

class link_scenario {
 public:
  link_scenario(topology shape, std::uint64_t seed)
      : choices_(seed),
        network_(any_clusters(shape, choices_), choices_),
        traffic_(network_, choices_) {}

  /// returns: a digest of all bytes.
  std::uint64_t play() {
    for (const auto phase : {&link_scenario::break_links, &link_scenario::recover,
                             &link_scenario::deliver_everything, &link_scenario::leave_no_interest})
      if (!testing::Test::HasFailure()) (this->*phase)();
    return network_.digest;
  }

 private:
  void step() {
    network_.step();
    traffic_.receive();
  }
  void settle() {
    for (const instant end = network_.now + link_network::settling_time; network_.now < end;)
      step();
  }
  void step_with_traffic(bool changes_interest) {
    if (changes_interest) traffic_.change_any_subscription();
    traffic_.publish_any();
    if (choices_.chance(1, 2)) traffic_.request_any();
    step();
  }

  void break_links() {
    for (int i = 0; i < 250; ++i) {
      if (choices_.chance(1, 25)) network_.cut_any();
      step_with_traffic(true);
    }
  }
  /// Messages keep flowing, because sending to a dead peer must not keep its link alive.
  void recover() {
    for (const instant end = network_.now + 40s; !network_.is_whole(); step()) {
      ASSERT_TRUE(network_.now < end) << "a broken link is still open";
      if (choices_.chance(1, 10)) traffic_.publish_any();
    }
    settle();
  }
  void deliver_everything() {
    for (const bool changes_interest : {false, true}) {
      traffic_.begin_period();
      for (int i = 0; i < 50; ++i) step_with_traffic(changes_interest);
      settle();
      traffic_.expect_no_loss();
      if (!changes_interest) traffic_.expect_groups_served();
    }
  }
  void leave_no_interest() {
    traffic_.unsubscribe_all();
    settle();
    const std::uint64_t before = network_.messages_sent;
    EXPECT_GT(before, 0U);
    for (int i = 0; i < 300; ++i) traffic_.publish_any();
    settle();
    EXPECT_EQ(network_.messages_sent, before) << "a link carries messages without a subscriber";
  }

  random choices_;
  link_network network_;
  link_traffic traffic_;
};

void play_link_seeds(topology shape) {
  const support::seed_range seeds = support::seeds_up_to(8);
  for (auto seed = seeds.first; seed <= seeds.last && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("WIREBIRD_SEEDS=" + std::to_string(seed));
    link_scenario(shape, seed).play();
  }
}

TEST(link_simulation, leaf_nodes_deliver_once_and_recover) {
  play_link_seeds({.has_leaf_nodes = true});
}

TEST(link_simulation, gateways_deliver_once_and_recover) {
  play_link_seeds({.has_gateways = true});
}

TEST(link_simulation, superclusters_with_leaf_nodes_deliver_once_and_recover) {
  play_link_seeds({.has_gateways = true, .has_leaf_nodes = true});
}

TEST(link_simulation, a_seed_determines_every_byte) {
  const topology shape{.has_gateways = true, .has_leaf_nodes = true};
  const std::uint64_t seed = support::seeds_up_to(1).first;
  link_scenario first(shape, seed);
  link_scenario second(shape, seed);
  EXPECT_EQ(first.play(), second.play());
}

}  // namespace
}  // namespace wirebird::broker
