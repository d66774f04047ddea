// Slow-consumer policies that drop messages in place of closing the client.
#include "dataplane/base/heap.hh"
#include "tests/broker/accounts/tenancy.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

using policy_kind = protocol::slow_consumer_policy;
using testing::EndsWith;
using testing::HasSubstr;

std::string numbered_payload(std::size_t number, std::size_t size) {
  std::string text = std::to_string(number);
  text.resize(size, '.');
  return text;
}

class policies : public testing::Test {
 protected:
  explicit policies(std::size_t server_count = 1, unsigned workers = 2)
      : cluster(server_count, workers) {}
  void use(policy_kind policy, std::uint64_t max_pending = 100'000) {
    cluster["A"].flow.slow_consumer = {policy, max_pending};
    cluster.reload();
  }
  tenancy::member stalled_reader(const std::string& user = "A") {
    auto reader = cluster.connect(user);
    reader.send("SUB > 1\r\n");
    wire& connection = reader.on_wire();
    connection.stalled = true;
    connection.on_close = [&connection] { connection.drain(); };  // or it would never end
    return reader;
  }
  /// Numbers them from 0, on the subjects `0` up to `subjects` in turn.
  void flood(std::size_t count, std::size_t size, std::size_t subjects = 1, std::size_t place = 0) {
    auto writer = cluster.connect("A", place);
    std::string text;
    for (std::size_t i = 0; i < count; ++i) {
      text += "PUB " + std::to_string(i % subjects) + " " + std::to_string(size) + "\r\n" +
              numbered_payload(i, size) + "\r\n";
      if (text.size() > 50'000) writer.send(std::exchange(text, {}));
    }
    writer.send(text + "PING\r\n");
    EXPECT_EQ(writer.take(), "PONG\r\n") << "no publisher waits";
  }
  void catch_up(tenancy::member& reader) {
    reader.on_wire().stalled = false;
    reader.on_wire().drain();
    cluster.settle();
  }
  std::vector<std::size_t> numbers_for(tenancy::member& reader) {
    catch_up(reader);
    std::vector<std::size_t> all;
    for (const received& each : reader.messages()) all.push_back(std::stoul(each.payload));
    return all;
  }
  static std::size_t gaps_in(const std::vector<std::size_t>& numbers) {
    std::size_t gaps = 0;
    for (std::size_t i = 1; i < numbers.size(); ++i)
      gaps += numbers[i] != numbers[i - 1] + 1 ? 1U : 0U;
    return gaps;
  }
  /// Of the first client.
  session_summary shown() {
    return cluster.worker(0).broker_->summary(0).value_or(session_summary());
  }

  tenancy cluster;
};

// The transport may ask for held output and send it at any time after the read.
TEST_F(policies, held_output_confirms_only_messages_that_other_workers_can_see) {
  use(policy_kind::drop_oldest);
  auto slow = stalled_reader();
  flood(1000, 1000);
  auto writer = cluster.connect("A");
  auto remote = cluster.connect("A", 1);
  remote.send("SUB a 1\r\n");
  writer.on_wire().send("PUB a 0\r\n\r\nPUB later 0\r\n\r\n");
  writer.on_wire().poll(cluster.worker(0).now);
  cluster.worker(1).settle();
  EXPECT_EQ(remote.messages().size(), 1U);
  catch_up(slow);
}

TEST_F(policies, drop_newest_delivers_the_beginning) {
  use(policy_kind::drop_newest);
  auto reader = stalled_reader();
  flood(2000, 1000);
  const std::vector<std::size_t> got = numbers_for(reader);
  ASSERT_LT(got.size(), 400U);
  EXPECT_EQ(got.back(), got.size() - 1);
  EXPECT_EQ(shown().flow.dropped.messages, 2000 - got.size());
  EXPECT_EQ(shown().flow.dropped.bytes, 1000 * (2000 - got.size()));
  EXPECT_EQ(shown().traffic.out_msgs, got.size());
  EXPECT_EQ(cluster.worker(0).counts().policy_dropped_msgs.value(), 2000 - got.size());
}

TEST_F(policies, drop_oldest_delivers_the_end_also_of_large_messages_from_another_worker) {
  use(policy_kind::drop_oldest);
  auto reader = stalled_reader();
  std::size_t missing = 0;
  for (const std::size_t size : {1000U, 5000U, 70'000U, 300'000U}) {
    const std::size_t count = 2'000'000 / size;
    reader.on_wire().stalled = true;
    flood(count, size, 1, 1);
    const std::vector<std::size_t> got = numbers_for(reader);
    EXPECT_EQ(gaps_in(got), 1U) << size;
    EXPECT_EQ(got.back(), count - 1) << size;
    missing += count - got.size();
  }
  EXPECT_EQ(shown().flow.dropped.messages, missing);
}

TEST_F(policies, keep_last_outlasts_the_write_deadline_in_memory_bounded_by_the_subjects) {
  use(policy_kind::keep_last, 0);
  auto reader = stalled_reader();
  flood(20'000, 100, 1000);
  EXPECT_LT(shown().pending_bytes, 256 * 1024 + 1000 * 300);
  cluster.advance(15s);
  catch_up(reader);
  std::map<std::size_t, std::size_t> last;
  for (const received& each : reader.messages())
    last[std::stoul(each.subject)] = std::stoul(each.payload);
  ASSERT_EQ(last.size(), 1000U);
  for (const auto& [subject, number] : last) EXPECT_EQ(number, 19'000 + subject);
}

TEST_F(policies, keep_last_keeps_the_place_of_a_subject_and_a_message_for_each_subscription) {
  use(policy_kind::keep_last);
  auto reader = stalled_reader();
  reader.send("SUB hot 2\r\n");
  flood(1, 300'000);
  auto writer = cluster.connect("A");
  writer.publish("hot", "old");
  writer.publish("cold", "only");
  writer.publish("hot", "new", "", "NATS/1.0\r\nA: b\r\n\r\n");
  catch_up(reader);
  std::string payloads;
  for (const received& each : reader.messages()) payloads += each.payload.substr(0, 4) + " ";
  EXPECT_EQ(payloads, "0... new new only ");
}

TEST_F(policies, a_pong_follows_the_held_messages_and_is_never_dropped) {
  use(policy_kind::drop_oldest);
  auto reader = stalled_reader();
  flood(300, 1000);
  reader.send("PING\r\n");
  catch_up(reader);
  EXPECT_THAT(reader.take(), EndsWith(numbered_payload(299, 1000) + "\r\nPONG\r\n"));
  reader.on_wire().stalled = true;
  flood(300, 1000);
  reader.send("PING\r\n");
  flood(300, 1000);
  catch_up(reader);
  EXPECT_THAT(reader.take(), HasSubstr("PONG\r\n"));
}

TEST_F(policies, a_client_that_only_asks_for_replies_is_still_closed) {
  cluster.rules.max_pending = 100'000;
  cluster.rules.limits.max_payload = 1000;
  use(policy_kind::drop_newest);
  auto reader = stalled_reader();
  flood(300, 1000);
  const std::string refused = "PUB _GR_." + std::string(4000, 'x') + " 0\r\n\r\n";
  for (int i = 0; i < 1000 && reader.is_open(); ++i) reader.send(refused);
  EXPECT_EQ(cluster.worker(0).counts().slow_consumers.value(), 1U);
}

TEST_F(policies, a_client_that_never_reads_again_is_closed_as_stale) {
  cluster.rules.ping_interval = 1s;
  use(policy_kind::drop_oldest);
  auto reader = stalled_reader();
  for (int i = 0; i < 6; ++i) {
    flood(300, 1000);
    cluster.advance(1s);
  }
  EXPECT_FALSE(reader.is_open());
}

TEST_F(policies, advisories_add_up_to_every_drop_and_come_once_a_second) {
  use(policy_kind::drop_newest);
  auto reader = stalled_reader();
  auto observer = cluster.connect("$SYS", 1);
  observer.send("SUB $SYS.ACCOUNT.A.SLOW_CONSUMER.DROPPED 1\r\n");
  for (int i = 0; i < 15; ++i) {
    flood(400, 1000);
    cluster.advance(100ms);
  }
  const std::uint64_t dropped = shown().flow.dropped.messages;
  reader.on_wire().reset();
  cluster.settle();
  const std::vector<received> advisories = observer.messages();
  ASSERT_EQ(advisories.size(), 3U) << "at once, after a second, and at the end";
  std::uint64_t sum = 0;
  constexpr std::string_view key = "\"dropped_msgs\":";
  for (const received& each : advisories)
    sum += std::stoul(each.payload.substr(each.payload.find(key) + key.size()));
  EXPECT_EQ(sum, dropped);
  EXPECT_THAT(advisories[0].payload, HasSubstr(R"("policy":"drop_newest")"));
}

TEST_F(policies, the_policy_of_a_user_replaces_that_of_its_account) {
  cluster.rules.max_pending = 1'100'000;
  use(policy_kind::drop_oldest);
  auth::user& strict = cluster.logins(0).add("strict");
  strict.account = "A";
  strict.flow.slow_consumer.emplace();
  auto closed = stalled_reader("strict");
  auto kept = stalled_reader();
  flood(500, 1000);
  cluster.advance(11s);
  EXPECT_FALSE(closed.is_open());
  EXPECT_TRUE(kept.is_open());
}

TEST_F(policies, a_reload_changes_and_removes_the_policy_without_reordering) {
  use(policy_kind::keep_last);
  auto reader = stalled_reader();
  flood(1, 300'000);
  auto writer = cluster.connect("A");
  std::size_t number = 0;
  for (const policy_kind next : {policy_kind::drop_oldest, policy_kind::keep_last,
                                 policy_kind::disconnect, policy_kind::drop_newest}) {
    writer.publish("a", std::to_string(++number));
    use(next);
  }
  EXPECT_EQ(numbers_for(reader), (std::vector<std::size_t>{0, 1, 2, 3, 4}));
}

TEST_F(policies, held_messages_and_the_error_are_sent_before_a_close) {
  use(policy_kind::drop_oldest);
  auto reader = stalled_reader();
  flood(300, 1000);
  reader.send("NONSENSE\r\n");
  catch_up(reader);
  EXPECT_THAT(reader.take(),
              EndsWith(numbered_payload(299, 1000) + "\r\n-ERR 'Unknown Protocol Operation'\r\n"));
}

TEST_F(policies, a_short_heap_or_arena_means_more_drops_and_no_close) {
  cluster.rules.heap_bytes_max = heap_bytes() + 8'000'000;
  use(policy_kind::drop_oldest, 0);
  auto reader = stalled_reader();
  flood(10'000, 2000);
  EXPECT_LT(shown().pending_bytes, 4'000'000U);
  flood(300, 100'000);
  EXPECT_LT(cluster.worker(0).memory.used_bytes(), 2'000'000U);
  EXPECT_EQ(numbers_for(reader).back(), 299U);
}

TEST_F(policies, random_reading_gets_whole_messages_in_order_and_counts_the_rest) {
  const support::seed_range seeds = support::seeds_up_to(3);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    SCOPED_TRACE(seed);
    random choices(seed);
    use(static_cast<policy_kind>(1 + seed % 3));
    auto reader = stalled_reader();
    auto writer = cluster.connect("A", seed % 2);
    const std::uint64_t before = cluster.worker(0).counts().policy_dropped_msgs.value();
    std::vector<std::size_t> sizes;
    while (sizes.size() < 600) {
      sizes.push_back(4 + choices.below(choices.below(10) == 0 ? 100'000 : 3000));
      writer.publish(std::to_string(choices.below(20)),
                     numbered_payload(sizes.size() - 1, sizes.back()));
      if (choices.below(20) == 0) reader.on_wire().read(choices.below(150'000));
    }
    catch_up(reader);
    const std::vector<received> got = reader.messages();
    std::map<std::string, std::size_t> next;
    for (const received& each : got) {
      const std::size_t number = std::stoul(each.payload);
      ASSERT_EQ(each.payload, numbered_payload(number, sizes.at(number)));
      ASSERT_LE(std::exchange(next[each.subject], number + 1), number);
    }
    EXPECT_LT(got.size(), sizes.size());
    EXPECT_EQ(cluster.worker(0).counts().policy_dropped_msgs.value() - before,
              sizes.size() - got.size());
    reader.on_wire().reset();
    cluster.settle();
  }
}

class policies_and_routes : public policies {
 protected:
  policies_and_routes() : policies(2, 1) {}
};

TEST_F(policies_and_routes, a_route_loses_nothing_and_the_client_behind_it_does) {
  use(policy_kind::drop_oldest);
  auto reader = stalled_reader();
  wire& route = *cluster.worker(1).wires.front();
  route.stalled = true;
  flood(1000, 500, 1, 1);
  route.stalled = false;
  route.drain();
  route.on_flush();
  cluster.settle();
  EXPECT_EQ(cluster.worker(0).counts().route_in_msgs.value(), 1000U);
  EXPECT_EQ(cluster.worker(1).counts().policy_dropped_msgs.value(), 0U);
  const std::vector<std::size_t> got = numbers_for(reader);
  EXPECT_EQ(got.back(), 999U);
  EXPECT_EQ(cluster.worker(0).counts().policy_dropped_msgs.value(), 1000 - got.size());
}

}  // namespace
}  // namespace wirebird::broker
