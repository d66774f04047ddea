// Which account a client is in, and the limits and statistics of accounts.
#include "tests/broker/accounts/tenancy.hh"

#include <string>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

using testing::HasSubstr;

constexpr std::string_view account_full = "-ERR 'maximum account active connections exceeded'\r\n";

class membership : public testing::Test {
 protected:
  membership() {
    static_cast<void>(cluster["A"]);
    static_cast<void>(cluster["B"]);
    cluster.reload();
  }
  accounts::account_record& record() {
    return cluster.table().record(cluster.table().id_of("A").value_or(0));
  }
  tenancy cluster{1, 2};
};

TEST_F(membership, the_limit_of_connections_holds_for_all_workers_and_only_that_account) {
  cluster["A"].limits.connections = 2;
  cluster.reload();
  auto first = cluster.connect("A", 0);
  EXPECT_TRUE(cluster.connect("A", 1).is_open());
  EXPECT_EQ(cluster.connect("A", 0).take(), account_full);
  EXPECT_TRUE(cluster.connect("B", 0).is_open());
  first.on_wire().reset();
  cluster.settle();
  EXPECT_TRUE(cluster.connect("A", 1).is_open());
  EXPECT_EQ(record().connections, 2U);
}

TEST_F(membership, clients_of_other_servers_count_and_the_newest_go) {
  cluster["A"].limits.connections = 3;
  cluster.reload();
  auto oldest = cluster.connect("A");
  auto newest = cluster.connect("A");
  auto other = cluster.connect("B");
  record().remote_connections = 2;
  EXPECT_EQ(cluster.connect("A", 1).take(), account_full);
  cluster.reload();
  EXPECT_EQ(newest.take(), account_full);
  EXPECT_TRUE(oldest.is_open());
  EXPECT_TRUE(other.is_open());
  EXPECT_EQ(record().connections, 1U);
}

TEST_F(membership, subscriptions_and_payloads_are_limited_for_each_client) {
  cluster["A"].limits = {.subscriptions = 1, .payload = 4};
  cluster.reload();
  auto limited = cluster.connect("A");
  limited.send("PING\r\n");
  EXPECT_THAT(limited.on_wire().received, HasSubstr(R"("max_payload":4,)"));
  EXPECT_EQ(limited.take(), "PONG\r\n");
  limited.send("SUB a 1\r\nSUB b 2\r\nPUB a 4\r\nfour\r\n");
  EXPECT_EQ(limited.take(), "-ERR 'maximum subscriptions exceeded'\r\nMSG a 1 4\r\nfour\r\n");
  limited.publish("a", "large");
  EXPECT_EQ(limited.take(), "-ERR 'Maximum Payload Violation'\r\n");
  auto other = cluster.connect("B");
  other.send("SUB a 1\r\nSUB b 2\r\nPUB a 5\r\nlarge\r\nPING\r\n");
  EXPECT_EQ(other.take(), "MSG a 1 5\r\nlarge\r\nPONG\r\n");
  cluster["B"].limits.payload = 2;
  cluster.reload();
  EXPECT_THAT(other.take(), HasSubstr(R"("max_payload":2,)"));
  other.publish("a", "abc");
  EXPECT_FALSE(other.is_open());
}

TEST_F(membership, connect_cannot_choose_an_account) {
  client chooser = cluster.worker(0).connect();
  static_cast<void>(chooser.take());
  chooser.send(R"(CONNECT {"user":"A","pass":"A","account":"B"})"
               "\r\n");
  cluster.settle();
  EXPECT_EQ(chooser.take(), violation);
  auto mover = cluster.connect("A");
  mover.send("SUB > 1\r\nCONNECT " + login_as("B") + "\r\n");
  EXPECT_EQ(mover.take(), violation) << "its subscription must not pass to the other account";
  EXPECT_EQ(record().connections, 0U);
}

TEST_F(membership, a_reload_closes_clients_whose_account_is_gone_or_whose_user_has_moved) {
  auto moved = cluster.connect("A", 0);
  auto orphan = cluster.connect("B", 1);
  moved.send("SUB > 1\r\n");
  cluster.logins(0).replace("A").first->account = "$SYS";
  cluster.remove("B");
  cluster.apply_on(0);
  const auth::user_mapping none;
  cluster.worker(0).broker_->review(none);
  cluster.settle();
  EXPECT_FALSE(moved.is_open());
  EXPECT_FALSE(orphan.is_open());
  EXPECT_EQ(moved.take() + orphan.take(), "");
  EXPECT_EQ(cluster.connect("B").take(), violation);
}

TEST_F(membership, statistics_are_kept_by_account_and_survive_a_reload) {
  auto one = cluster.connect("A");
  one.send("SUB a 1\r\nSUB a 2\r\nPUB a 3\r\nabc\r\n");
  cluster.connect("$SYS").publish("a", "abcde");
  const accounts::account_id id = cluster.statistics("A").id;
  static_cast<void>(cluster["0 sorts first"]);
  cluster.reload();
  const account_summary counted = cluster.statistics("A");
  EXPECT_EQ(counted.id, id);
  EXPECT_EQ(cluster.table().id_of("A"), id);
  EXPECT_EQ(counted.clients, 1U);
  EXPECT_EQ(counted.subscriptions, 2U);
  EXPECT_EQ(counted.traffic.in_bytes, 3U);
  EXPECT_EQ(counted.traffic.out_msgs, 2U);
  EXPECT_EQ(cluster.worker(0).counts().system_in_bytes.value(), 5U);
  EXPECT_EQ(cluster.worker(0).broker_->account_places(), 3U)
      << "$G, $SYS and A: idle ones cost nothing";
}

TEST_F(membership, patterns_of_one_account_do_not_empty_the_match_cache_of_another) {
  auto steady = cluster.connect("A");
  for (int i = 0; i < 3; ++i) steady.publish("a", "");
  auto restless = cluster.connect("B");
  for (int i = 0; i < 100; ++i) restless.send("SUB > 1\r\nUNSUB 1\r\n");
  const std::uint64_t misses = cluster.worker(0).counts().match_cache_misses.value();
  steady.publish("a", "");
  EXPECT_EQ(cluster.worker(0).counts().match_cache_misses.value(), misses);
}

TEST(membership_of_workers, interest_that_arrives_before_the_snapshot_reaches_the_routes) {
  for (std::size_t early = 0; early < 2; ++early) {
    tenancy cluster(2, 2);
    cluster.reload();
    const options before = cluster.rules;
    static_cast<void>(cluster["NEW"]);
    cluster.apply_on(1);
    cluster.apply_on(0);
    world& late = cluster.worker(1 - early);
    late.broker_->apply(before, late.identity, false, late.now);
    auto reader = cluster.connect("NEW", early);
    reader.send("SUB a 1\r\n");
    cluster.reload();
    cluster.connect("NEW", 2).publish("a", "x");
    EXPECT_EQ(reader.message().payload, "x");
  }
}

}  // namespace
}  // namespace wirebird::broker
