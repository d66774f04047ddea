// Rate limits of users and accounts, in virtual time.
#include "dataplane/broker/connection/input/rate_allowance.hh"
#include "tests/broker/accounts/tenancy.hh"

#include <memory>
#include <string>

namespace wirebird::broker {
namespace {

std::shared_ptr<auth::rate_bucket> per_second(std::uint64_t amount) {
  return std::make_shared<auth::rate_bucket>(amount);
}

std::string text_times(std::size_t count, std::string_view text) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text;
  return all;
}

class rate_limits : public testing::Test {
 protected:
  rate_limits() {
    static_cast<void>(cluster["A"]);
    static_cast<void>(cluster["B"]);
    cluster.reload();
    cluster.advance(1s);
  }
  void limit_account(const auth::rate_limit& limit) {
    cluster["A"].flow.rate = limit;
    cluster.reload();
  }
  void add_user(const std::string& name, const auth::rate_limit& limit) {
    for (const std::size_t worker : {0U, 1U}) {
      auth::user& made = cluster.logins(worker).add(name);
      made.account = "A";
      made.flow.rate = limit;
    }
  }
  /// In steps, so that the clocks of the workers stay together.
  void run_for(duration time) {
    for (duration done{}; done < time; done += 5ms) cluster.advance(5ms);
  }
  double published(std::size_t worker) {
    return static_cast<double>(cluster.statistics("A", worker).traffic.in_msgs);
  }
  double published() { return published(0) + published(1); }

  tenancy cluster{1, 2};
};

TEST_F(rate_limits, clients_on_all_workers_share_the_rate_of_their_user) {
  add_user("limited", {.messages = per_second(1000)});
  auto reader = cluster.connect("A");
  reader.send("SUB a 1\r\n");
  for (const std::size_t worker : {0U, 1U})
    cluster.connect("limited", worker).send(text_times(1500, "PUB a 1\r\nx\r\n"));
  EXPECT_LE(published(), 120) << "the burst";
  const double before = published();
  run_for(2s);
  EXPECT_NEAR(published() - before, 2000, 20);
  EXPECT_NEAR(published(0), published(1), 200);
  run_for(1s);
  EXPECT_EQ(reader.messages().size(), 3000U);
}

TEST_F(rate_limits, the_lower_of_user_and_account_applies_and_others_are_free) {
  limit_account({.messages = per_second(300)});
  add_user("slow", {.messages = per_second(100)});
  add_user("fast", {.messages = per_second(5000)});
  cluster.connect("slow", 0).send(text_times(1000, "PUB a 0\r\n\r\n"));
  run_for(1s);
  EXPECT_NEAR(published(0), 110, 3);
  cluster.connect("fast", 1).send(text_times(1000, "PUB a 0\r\n\r\n"));
  run_for(1s);
  EXPECT_NEAR(published(), 110 + 330, 10);
  auto other = cluster.connect("B");
  other.send(text_times(1000, "PUB a 0\r\n\r\n") + "PING\r\n");
  EXPECT_EQ(other.take(), "PONG\r\n");
}

TEST_F(rate_limits, bytes_count_with_headers_also_in_messages_above_the_rate) {
  limit_account({.bytes = per_second(50'000)});
  auto writer = cluster.connect("A");
  for (int i = 0; i < 3; ++i) writer.publish("a", std::string(99'988, 'x'), "", "NATS/1.0\r\n\r\n");
  run_for(1800ms);
  EXPECT_EQ(published(), 1);
  run_for(200ms);
  EXPECT_EQ(published(), 2);
}

TEST_F(rate_limits, no_spelling_and_no_cut_of_the_input_passes_the_limit) {
  for (const std::size_t piece : {1U, 2U, 7U, 11U, 13U, 4096U}) {
    limit_account({.messages = per_second(100)});
    auto writer = cluster.connect("A");
    const double before = published();
    writer.on_wire().send(text_times(40, "UNSUB 9\r\npub\ta  0\r\n\r\nhpub a 0 0\r\n\r\n"), piece);
    cluster.settle();
    run_for(200ms);
    EXPECT_NEAR(published() - before, 30, 2) << piece;
    run_for(600ms);
    EXPECT_EQ(published() - before, 80) << piece;
  }
}

TEST_F(rate_limits, new_connections_wait_for_what_earlier_ones_have_used) {
  limit_account({.messages = per_second(1)});
  for (int i = 0; i < 20; ++i) {
    auto writer = cluster.connect("A");
    writer.publish("a", "");
    writer.on_wire().reset();
    run_for(100ms);
  }
  EXPECT_LE(published(), 3);
}

TEST_F(rate_limits, only_messages_wait_and_what_follows_them) {
  limit_account({.messages = per_second(1)});
  auto writer = cluster.connect("A");
  writer.send(text_times(2, "PUB a 0\r\n\r\n") + "PING\r\n");
  auto reader = cluster.connect("A");
  reader.send("SUB a 1\r\nPING\r\n");
  EXPECT_EQ(reader.take(), "PONG\r\n");
  EXPECT_EQ(writer.take(), "");
  run_for(1s);
  EXPECT_EQ(writer.take(), "PONG\r\n");
}

TEST_F(rate_limits, a_throttled_client_is_not_stale_until_its_input_is_read) {
  cluster.rules.ping_interval = 100ms;
  limit_account({.messages = per_second(1)});
  auto writer = cluster.connect("A");
  writer.send(text_times(4, "PUB a 0\r\n\r\n"));
  run_for(2900ms);
  EXPECT_TRUE(writer.is_open());
  run_for(1s);
  EXPECT_EQ(published(), 4);
  EXPECT_EQ(cluster.worker(0).events.last_reason, "Stale Connection");
}

TEST_F(rate_limits, messages_in_front_of_the_end_of_the_stream_are_published) {
  limit_account({.messages = per_second(100)});
  auto writer = cluster.connect("A");
  writer.on_wire().tells_end_early = true;
  writer.send(text_times(50, "PUB a 0\r\n\r\n"));
  writer.on_wire().send_end();
  run_for(500ms);
  EXPECT_EQ(published(), 50);
  EXPECT_FALSE(writer.is_open());
}

TEST_F(rate_limits, a_reload_sets_changes_and_removes_a_limit) {
  auto writer = cluster.connect("A");
  limit_account({.bytes = per_second(1)});
  writer.send(text_times(100, "PUB a 5\r\nhello\r\n"));
  EXPECT_EQ(published(), 1);
  const flow_summary shown = cluster.worker(0).broker_->summary(0).value_or(session_summary()).flow;
  EXPECT_TRUE(shown.is_throttled);
  EXPECT_EQ(shown.bytes_per_second, 1U);
  limit_account({.messages = per_second(100)});
  run_for(100ms);
  EXPECT_NEAR(published(), 22, 2);
  limit_account({});
  EXPECT_EQ(published(), 100);
}

class rate_portions : public testing::Test {
 protected:
  rate_portions() {
    for (rate_allowance::table& each : tables) workers.push_back(rate_allowance::of(bucket, each));
  }
  /// The workers offer one message in turn. returns: how many were admitted.
  double offer(duration interval, duration length) {
    double admitted = 0;
    std::size_t turn = 0;
    for (const instant end = now + length; now < end; now += interval) {
      rate_allowance& own = *workers[turn++ % workers.size()];
      if (own.used_until(now) > now) continue;
      const instant before = bucket->used_until();
      own.take(1, now);
      ++admitted;
      if (bucket->used_until() != before) ++writes;
    }
    return admitted;
  }

  std::shared_ptr<auth::rate_bucket> bucket = per_second(2'000'000);
  std::array<rate_allowance::table, 64> tables;
  std::vector<std::shared_ptr<rate_allowance>> workers;
  instant now{1s};
  std::size_t writes = 0;
};

TEST_F(rate_portions, admit_everything_below_the_limit_with_few_writes) {
  EXPECT_EQ(offer(500ns, 20ms), 40'000);
  EXPECT_LE(writes, 2100U);
}

TEST_F(rate_portions, keep_the_burst_and_the_rate) {
  EXPECT_NEAR(offer(50ns, 15ms), 200'000 + 30'000, 2);
  EXPECT_NEAR(offer(200ns, 10ms), 20'000, 2);
}

TEST_F(rate_portions, do_not_hide_the_debt_of_another_worker) {
  workers[0]->take(1, now);
  workers[1]->take(4'000'000, now);
  EXPECT_GT(workers[0]->used_until(now + rate_allowance::trust_time), now + 1s);
}

TEST_F(rate_portions, return_to_the_bucket_with_the_last_client_of_a_worker) {
  EXPECT_EQ(rate_allowance::of(bucket, tables[0]), workers[0]);
  workers[0]->take(1, now);
  workers.clear();
  EXPECT_EQ(bucket->used_until(), now - auth::rate_bucket::burst_time + 500ns);
  EXPECT_TRUE(tables[0].empty());
}

}  // namespace
}  // namespace wirebird::broker
