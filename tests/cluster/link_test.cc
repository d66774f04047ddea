// Two nodes that dial each other, and a network between them that fails.
#include "tests/cluster/firewall.hh"
#include "tests/cluster/mesh.hh"
#include "tests/support/http.hh"

#include <array>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

class link : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    for (const transport each : {transport::tap, GetParam()})  // a network of our own
      if (const auto why = why_not(each)) GTEST_SKIP() << "important: " << *why;
  }
  /// `ping_seconds`: between two PINGs of each node.
  void start(const std::array<int, 2>& ping_seconds) {
    nodes_.add_group(GetParam(), 2, [&](std::size_t index) {
      return "ping_interval: \"" + std::to_string(ping_seconds[index]) +
             "s\"\nping_max: 2\nhttp_port: " + std::to_string(monitors_[index]) + "\n";
    });
    ports_ = std::to_string(nodes_[0].route_port()) + ", " + std::to_string(nodes_[1].route_port());
    expect_one_route();
  }
  /// Waits until both nodes have noticed; for that they must send something.
  void expect_no_route() {
    std::vector<std::unique_ptr<nats_client>> clients;
    for (std::size_t i = 0; i < 2; ++i)
      clients.push_back(std::make_unique<nats_client>(nodes_.url_of(i)));
    EXPECT_TRUE(eventually([&] {
      for (const auto& each : clients) {
        const subscription change(*each, "change");
        each->flush();
      }
      return routes(0) == 0 && routes(1) == 0;
    }));
  }
  /// On both sides, and messages flow.
  void expect_one_route() {
    nodes_.settle();
    EXPECT_TRUE(eventually([&] { return routes(0) == 1 && routes(1) == 1; }))
        << routes(0) << " and " << routes(1);
  }
  [[nodiscard]] std::uint64_t routes(std::size_t of) {
    return number_in(http_get(nodes_[of].host(), monitors_[of], "/routez").body, "num_routes")
        .value_or(0);
  }

  const std::array<std::uint16_t, 2> monitors_{free_port(), free_port()};
  firewall network_;
  std::string ports_;
  mesh nodes_;
};

TEST_P(link, one_route_is_left_after_each_reset) {
  start({1, 1});
  const int cuts = is_soak() ? 100 : 5;
  for (int i = 0; i < cuts; ++i) {
    ASSERT_TRUE(firewall::close("reject with tcp reset", ports_));
    expect_no_route();
    firewall::open();
    expect_one_route();
  }
}

TEST_P(link, route_comes_back_after_silence) {
  start({1, 1});
  ASSERT_TRUE(firewall::close("drop", ports_));
  expect_no_route();
  if (is_soak()) static_cast<void>(eventually([] { return false; }, seconds(60)));
  firewall::open();
  expect_one_route();
}

// The other node still has its end of the lost connection when the new one arrives.
TEST_P(link, route_comes_back_after_silence_that_one_node_has_noticed) {
  start({1, 3600});
  ASSERT_TRUE(firewall::close("drop", ports_));
  EXPECT_TRUE(eventually([&] { return routes(0) == 0; }));
  EXPECT_EQ(routes(1), 1);
  firewall::open();
  expect_one_route();
}

INSTANTIATE_TEST_SUITE_P(on, link,
                         testing::Values(transport::kernel, transport::tap, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
