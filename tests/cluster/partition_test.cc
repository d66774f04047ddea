// Five nodes whose links fail at random while clients go on. WIREBIRD_SEEDS repeats a run.
#include "tests/cluster/firewall.hh"
#include "tests/cluster/mesh.hh"
#include "tests/cluster/random_interest.hh"
#include "tests/support/http.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

constexpr std::size_t node_count = 5;

class partition : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    for (const transport each : {transport::tap, GetParam()})  // a network of our own
      if (const auto why = why_not(each)) GTEST_SKIP() << "important: " << *why;
    const bool is_oracle = GetParam() == transport::oracle;
    nodes_.add_group(
        GetParam(), node_count,
        [&](std::size_t) {
          monitors_.push_back(free_port());
          return "http_port: " + std::to_string(monitors_.back()) + "\n" +
                 (is_oracle ? "ping_interval: \"1s\"\nping_max: 2\n" : "");
        },
        is_oracle   ? ""
        : is_soak() ? "user_timeout: \"5s\"\nconnect_backoff: \"1s\"\n"
                    : "user_timeout: \"1s\"\n");
    nodes_.settle();
  }

  /// Closes the route ports of some nodes: to and from them, or only towards them. returns: how.
  std::string cut() {
    closed_.clear();
    while (closed_.empty())
      for (std::size_t each = 0; each < node_count; ++each)
        if (choices_() % 2 == 0) closed_.push_back(std::to_string(nodes_[each].route_port()));
    std::string ports;
    for (const std::string& port : closed_) ports += (ports.empty() ? "" : ", ") + port;
    constexpr std::array ways = {"resets", "silence", "silence one way"};
    const std::size_t way = choices_() % ways.size();
    const bool is_closed =
        way == 2 ? firewall::close_one_way(ports)
                 : firewall::close(way == 0 ? "reject with tcp reset" : "drop", ports);
    EXPECT_TRUE(is_closed);
    return ways[way];
  }

  /// Opens the ports one by one, in any order, while the clients go on.
  void heal(random_interest& clients) {
    std::ranges::shuffle(closed_, choices_);
    for (const std::string& port : closed_) {
      clients.step();
      EXPECT_TRUE(firewall::open(port));
    }
    firewall::open();
  }

  /// Whether each node has one route to each other one.
  [[nodiscard]] bool is_full_mesh() {
    for (std::size_t i = 0; i < node_count; ++i) {
      const std::string page = http_get(nodes_[i].host(), monitors_[i], "/routez").body;
      if (number_in(page, "num_routes") != node_count - 1) return false;
    }
    return true;
  }

  const std::uint64_t seed_ = new_seed();
  std::mt19937_64 choices_{seed_};
  firewall network_;
  std::vector<std::string> closed_;  ///< ports
  std::vector<std::uint16_t> monitors_;
  mesh nodes_;
};

TEST_P(partition, cluster_is_whole_again_after_random_cuts) {
  SCOPED_TRACE("seed " + std::to_string(seed_));
  const int cuts = is_soak() ? 100 : 10;
  const std::array<milliseconds, 3> spans =
      is_soak() ? std::array<milliseconds, 3>{seconds(1), seconds(10), seconds(30)}
                : std::array{milliseconds(50), milliseconds(300), milliseconds(1500)};
  constexpr seconds converged_max{3};
  random_interest clients(nodes_, seed_);
  for (int i = 0; i < cuts; ++i) {
    const std::string way = cut();
    const milliseconds span = spans[choices_() % spans.size()];
    static_cast<void>(eventually(
        [&] {
          clients.step();
          return false;
        },
        span));
    heal(clients);
    const auto healed = clock::now();
    require_eventually(
        "the full mesh", [&] { return is_full_mesh(); }, seconds(60));
    require_eventually("the clients' interest", [&] { return clients.is_known_everywhere(); });
    const auto took = std::chrono::duration_cast<milliseconds>(clock::now() - healed);
    std::cout << way << " for " << span.count() << " ms, whole after " << took.count() << " ms\n";
    if (is_soak() && GetParam() != transport::oracle) {
      EXPECT_LT(took, converged_max);
    }
    // A machine that stands still may cost a route once more.
    EXPECT_TRUE(eventually([&] { return is_full_mesh() && clients.delivers(); }));
    // nats-server 2.9.10 delivers some twice after a cut.
    if (GetParam() != transport::oracle) {
      ASSERT_THAT(clients.repeated(), testing::IsEmpty());
    }
  }
  for (const std::string& each : clients.repeated()) std::cout << "twice: message " << each << '\n';
}

INSTANTIATE_TEST_SUITE_P(on, partition,
                         testing::Values(transport::kernel, transport::tap, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
