// The node under test among real servers of several releases, with clients that use libnats.
#include "tests/cluster/mesh.hh"

#include <atomic>
#include <memory>
#include <numeric>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

enum class order { starts_first, starts_last };

/// One node under test among one of each peer.
class mixed_cluster : public testing::TestWithParam<std::tuple<transport, order>> {
 protected:
  void SetUp() override {
    const auto [where, when] = GetParam();
    if (const auto why = why_not(where)) GTEST_SKIP() << "important: " << *why;
    if (const auto why = why_not(transport::oracle)) GTEST_SKIP() << "important: " << *why;
    if (when == order::starts_first) nodes_.add(where);
    for (const std::string& binary : peer_binaries()) nodes_.add(transport::oracle, binary);
    if (when == order::starts_last) nodes_.add(where);
    nodes_.settle();
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      clients_.push_back(std::make_unique<nats_client>(nodes_.url_of(i)));
  }

  /// Each client publishes `count` messages.
  void publish(const std::string& subject, int count) {
    for (int i = 0; i < count; ++i)
      for (const auto& each : clients_) each->publish(subject, "hello");
    for (const auto& each : clients_) each->flush();
  }
  [[nodiscard]] int nodes() const { return static_cast<int>(nodes_.size()); }

  mesh nodes_;
  std::vector<std::unique_ptr<nats_client>> clients_;
};

TEST_P(mixed_cluster, message_reaches_each_subscriber_once) {
  constexpr int messages = 200;
  std::vector<std::atomic<int>> got(nodes_.size());
  std::vector<std::unique_ptr<subscription>> subscriptions;
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    subscriptions.push_back(
        std::make_unique<subscription>(*clients_[i], "all.>", [&, i](natsMsg*) { ++got[i]; }));
  nodes_.settle();
  publish("all.x", messages);
  for (const auto& each : got)
    EXPECT_TRUE(eventually([&] { return each >= messages * nodes(); })) << each;
  nodes_.settle();
  for (const auto& each : got) EXPECT_EQ(each, messages * nodes());
}

TEST_P(mixed_cluster, queue_group_gets_each_message_once_on_every_node) {
  constexpr int messages = 200;
  std::vector<std::atomic<int>> got(nodes_.size());
  const auto total = [&] { return std::accumulate(got.begin(), got.end(), 0); };
  std::vector<std::unique_ptr<subscription>> members;
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    members.push_back(std::make_unique<subscription>(
        *clients_[i], "work", [&, i](natsMsg*) { ++got[i]; }, "q"));
  nodes_.settle();
  publish("work", messages);
  EXPECT_TRUE(eventually([&] { return total() >= messages * nodes(); })) << total();
  nodes_.settle();
  EXPECT_EQ(total(), messages * nodes());
  for (const auto& each : got) EXPECT_GT(each, messages / 4);
}

TEST_P(mixed_cluster, request_from_each_node_is_answered_on_each_node) {
  for (std::size_t to = 0; to < nodes_.size(); ++to) {
    const std::string service = "svc." + std::to_string(to);
    const subscription responder(*clients_[to], service, [&](natsMsg* request) {
      static_cast<void>(natsConnection_PublishString(clients_[to]->handle(),
                                                     natsMsg_GetReply(request), service.c_str()));
    });
    nodes_.settle();
    for (const auto& each : clients_) {
      natsStatus status = NATS_OK;
      const message_pointer answer = each->request(service, "?", status);
      ASSERT_EQ(status, NATS_OK) << natsStatus_GetText(status);
      EXPECT_EQ(data_of(answer.get()), service);
    }
  }
  natsStatus status = NATS_OK;
  EXPECT_EQ(clients_[0]->request("svc.none", "?", status), nullptr);
  EXPECT_EQ(status, NATS_NO_RESPONDERS);
}

// Ten members that each take one message; two rounds, so twenty messages one at a time.
TEST_P(mixed_cluster, members_that_take_one_message_share_them_one_each) {
  for (int round = 0; round < 2; ++round) {
    std::vector<std::unique_ptr<subscription>> members;
    for (std::size_t i = 0; i < 10; ++i) {
      members.push_back(std::make_unique<subscription>(*clients_[i % clients_.size()], "one",
                                                       subscription::handler{}, "q"));
      require_ok(natsSubscription_AutoUnsubscribe(members.back()->handle(), 1), "unsubscribe");
    }
    nodes_.settle();
    for (std::size_t i = 0; i < members.size(); ++i) {
      clients_[0]->publish("one", "x");
      clients_[0]->flush();
    }
    for (const auto& each : members) static_cast<void>(each->next());
  }
}

std::string name_of_setting(const testing::TestParamInfo<mixed_cluster::ParamType>& info) {
  const auto [where, when] = info.param;
  return std::string(when == order::starts_first ? "first_" : "last_") +
         name_of(testing::TestParamInfo<transport>(where, 0));
}

INSTANTIATE_TEST_SUITE_P(node_starts, mixed_cluster,
                         testing::Combine(testing::Values(transport::kernel, transport::tap,
                                                          transport::oracle),
                                          testing::Values(order::starts_first, order::starts_last)),
                         name_of_setting);

}  // namespace
}  // namespace wirebird::cluster_tests
