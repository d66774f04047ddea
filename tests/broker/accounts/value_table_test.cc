// Readers with an `interval` that share a table of last values.
#include "dataplane/broker/connection/slow_consumers/value_table.hh"

#include "dataplane/base/heap.hh"
#include "tests/broker/accounts/reader_policy.hh"

#include <string>
#include <vector>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

TEST_F(reader_policy, equal_readers_are_charged_for_one_table_whose_rows_expire) {
  use(prices());
  const auto& charged = cluster.table().record(*cluster.table().id_of("A")).heap_bytes;
  std::vector<tenancy::member> readers;
  readers.reserve(20);
  for (int i = 0; i < 20; ++i) readers.push_back(subscribed());
  auto writer = cluster.connect("A");
  const std::size_t before = charged;
  burst(writer, 1000, 500);
  EXPECT_GT(charged - before, 500 * 300U);
  EXPECT_LT(charged - before, 500 * 400U);
  for (int i = 0; i < 3; ++i) cluster.advance(101ms);
  EXPECT_EQ(charged, before);
  for (tenancy::member& each : readers) EXPECT_EQ(each.messages().size(), 1000U);
}

TEST_F(reader_policy, a_stalled_reader_loses_old_rows_and_takes_no_room_from_the_others) {
  auth::slow_consumer_rule rule = prices(10'000);
  rule.report_loss = true;
  use(rule);
  auto stalled = subscribed();
  auto prompt = subscribed();
  auto writer = cluster.connect("A");
  stalled.on_wire().stalled = true;
  for (int i = 0; i < 200; ++i) {
    writer.publish("px." + std::to_string(i), std::string(100, 'x'));
    cluster.advance(20ms);
  }
  EXPECT_EQ(prompt.messages().size(), 200U);
  const std::uint64_t lost = shown().flow.dropped.messages;
  EXPECT_EQ(cluster.worker(0).counts().policy_dropped_msgs.value(), lost);
  EXPECT_LT(shown().pending_bytes, 15'000U);
  resume(stalled);
  EXPECT_THAT(got(stalled), testing::HasSubstr("[" + std::to_string(lost) + "]"));
  EXPECT_EQ(shown().traffic.out_msgs + lost, 200U);
  cluster.advance(1s);
  EXPECT_EQ(shown().pending_bytes, 0U);
}

TEST_F(reader_policy, a_stalled_reader_keeps_one_max_pending_in_all_its_shared_tables) {
  use(prices(10'000));
  const auto& charged = cluster.table().record(*cluster.table().id_of("A")).heap_bytes;
  std::string operations;
  for (int i = 0; i < 20; ++i)
    operations += "SUB px." + std::to_string(i) + ".* " + std::to_string(i) + "\r\n";
  auto stalled = subscribed(operations);
  auto prompt = subscribed(operations);
  auto writer = cluster.connect("A");
  stalled.on_wire().stalled = true;
  const std::size_t before = charged;
  for (int i = 0; i < 400; ++i) {
    writer.publish("px." + std::to_string(i % 20) + "." + std::to_string(i), std::string(100, 'x'));
    cluster.advance(20ms);
  }
  cluster.advance(1s);
  EXPECT_EQ(prompt.messages().size(), 400U);
  // As for a reader that is alone, the limit is for the rows. Their released values and the tables
  // themselves add to it.
  constexpr std::size_t rows_max = 10'000 / (320 + 100);
  EXPECT_LE(charged - before, 10'000 + rows_max * 110 + 20 * sizeof(value_table));
  resume(stalled);
  EXPECT_EQ(stalled.messages().size() + shown().flow.dropped.messages, 400U);
}

/// returns: subscriptions to `px.FIRST` and the following subjects, with these numbers as sids.
std::string watchlist(std::size_t first, std::size_t count) {
  std::string operations;
  for (std::size_t i = first; i < first + count; ++i)
    operations += "SUB px." + std::to_string(i) + " " + std::to_string(i) + "\r\n";
  return operations;
}

TEST_F(reader_policy, a_stalled_reader_gets_as_many_last_values_beside_another_reader_as_alone) {
  constexpr std::size_t symbols = 200;
  use({});
  auto writer = cluster.connect("A");
  for (const std::size_t size : {10U, 400U, 3000U}) {
    use(prices(symbols * (350 + size)));  // the manual's formula
    for (const std::size_t others : {0U, 1U, 2U}) {
      std::vector<tenancy::member> readers;
      for (std::size_t i = 0; i <= others; ++i)
        readers.push_back(subscribed(watchlist(0, symbols)));
      readers.front().on_wire().stalled = true;
      for (std::size_t i = 0; i < symbols; ++i)
        writer.publish("px." + std::to_string(i), std::string(size, 'x'));
      cluster.advance(1s);
      for (tenancy::member& each : readers) {
        resume(each);
        EXPECT_EQ(each.messages().size(), symbols) << size << " bytes, others: " << others;
      }
      for (tenancy::member& each : readers) each.on_wire().reset();
    }
  }
}

TEST_F(reader_policy, pending_bytes_do_not_include_the_backlog_of_another_reader) {
  use(prices());
  auto observed = subscribed();
  auto stalled = subscribed();
  auto writer = cluster.connect("A");
  stalled.on_wire().stalled = true;
  burst(writer, 1000, 1000);
  cluster.advance(1s);
  const broker& server = *cluster.worker(0).broker_;
  EXPECT_GT(server.summary(1).value_or(session_summary()).pending_bytes, 900 * 320U);
  EXPECT_EQ(shown().pending_bytes, 0U);
  for (int i = 0; i < 2; ++i) writer.publish("px.new", std::string(100, 'x'));
  EXPECT_THAT(shown().pending_bytes, testing::AllOf(testing::Ge(100U), testing::Lt(200U)))
      << "one value waits for its interval";
  stall(observed, writer);
  for (int i = 0; i < 10; ++i) writer.publish("px.big" + std::to_string(i), std::string(1000, 'x'));
  EXPECT_THAT(shown().pending_bytes, testing::AllOf(testing::Gt(12'000U), testing::Lt(16'000U)))
      << "a reader that is a little behind counts only what it lacks";
}

TEST_F(reader_policy, a_hundred_stalled_readers_stay_within_the_heap) {
  constexpr std::size_t symbols = 100;
  use(prices());
  auto writer = cluster.connect("A");
  auto prompt = subscribed(watchlist(0, 100 * symbols));
  std::vector<tenancy::member> readers;
  for (std::size_t i = 0; i < 100; ++i) {
    readers.push_back(subscribed(watchlist(i * symbols, symbols)));
    readers.back().on_wire().stalled = true;
  }
  // The stalled readers would keep 40 MB.
  cluster.rules.heap_bytes_max = heap_bytes() + 24'000'000;
  cluster.reload();
  std::size_t received = 0;
  for (std::size_t symbol = 0; symbol < symbols; ++symbol) {
    for (std::size_t reader = 0; reader < 100; ++reader)
      writer.publish("px." + std::to_string(reader * symbols + symbol), std::string(3000, 'x'));
    received += prompt.messages().size();
    ASSERT_LT(heap_bytes(), cluster.rules.heap_bytes_max) << symbol;
    cluster.advance(101ms);
  }
  EXPECT_EQ(received, 100 * symbols);
  EXPECT_EQ(subscribed("SUB px.new 1\r\nPING\r\n").take().substr(0, 4), "PONG");
}

TEST_F(reader_policy, a_stalled_reader_keeps_its_shared_values_while_the_heap_has_room) {
  constexpr std::size_t symbols = 2000;
  use(prices());
  auto writer = cluster.connect("A");
  auto prompt = subscribed(watchlist(0, symbols));
  auto stalled = subscribed(watchlist(0, symbols));
  stalled.on_wire().stalled = true;
  // The values and their tables take 6 MB, and the account may have half of the free memory.
  cluster.rules.heap_bytes_max = heap_bytes() + heap_bytes() / 8 + 17'000'000;
  cluster.reload();
  std::size_t received = 0;
  for (std::size_t i = 0; i < symbols; ++i) {
    writer.publish("px." + std::to_string(i), std::string(2000, 'x'));
    received += prompt.messages().size();
  }
  cluster.advance(1s);
  resume(stalled);
  EXPECT_EQ(received, symbols);
  EXPECT_EQ(stalled.messages().size(), symbols);
}

// The reader's destructor asserts that no table is still counted for it.
TEST_F(reader_policy, a_table_that_a_full_heap_empties_no_longer_counts_for_its_stalled_reader) {
  constexpr std::size_t symbols = 100;
  use(prices());
  auto stalled = subscribed(watchlist(0, symbols));
  auto prompt = subscribed(watchlist(0, symbols));
  auto writer = cluster.connect("A");
  stalled.on_wire().stalled = true;
  for (std::size_t i = 0; i < symbols; ++i)
    writer.publish("px." + std::to_string(i), std::string(1000, 'x'));
  cluster.advance(1s);
  ASSERT_EQ(prompt.messages().size(), symbols);
  ASSERT_EQ(shown().flow.dropped.messages, 0U);
  cluster.rules.heap_bytes_max = 1;
  cluster.reload();
  writer.publish("px.99", std::string(2000, 'x'));
  EXPECT_EQ(shown().flow.dropped.messages, 2U) << "the retained value and the larger one";
  stalled.on_wire().reset();
  cluster.settle();
}

TEST_F(reader_policy, a_watchlist_has_its_interval_while_its_account_may_still_subscribe) {
  constexpr std::size_t symbols = 100;
  use(prices());
  const auto& charged = cluster.table().record(*cluster.table().id_of("A")).heap_bytes;
  auto writer = cluster.connect("A");
  subscribed(watchlist(symbols, 20'000));
  auto screen = subscribed(watchlist(0, symbols));
  cluster.rules.heap_bytes_max = heap_bytes() + heap_bytes() / 16 + charged + charged / 4;
  cluster.reload();
  for (std::size_t size = 60; size < 80; ++size)
    for (std::size_t i = 0; i < symbols; ++i)
      writer.publish("px." + std::to_string(i), std::string(size, 'x'));
  EXPECT_EQ(screen.messages().size(), symbols);
  cluster.advance(101ms);
  const std::vector<received> last = screen.messages();
  EXPECT_EQ(last.size(), symbols);
  for (const received& one : last) EXPECT_EQ(one.payload.size(), 79U);
}

TEST_F(reader_policy, an_interval_at_most_doubles_the_memory_of_a_quiet_subscription) {
  constexpr std::size_t symbols = 10'000;
  use({});
  auto writer = cluster.connect("A");
  auto reader = subscribed("");
  const std::size_t before = heap_bytes();
  reader.send(watchlist(0, symbols));
  const std::size_t plain = heap_bytes() - before;
  use(prices());
  const std::size_t with_interval = heap_bytes() - before;
  EXPECT_GT(with_interval, plain + symbols * 128) << "the subscriptions have readers";
  EXPECT_LT(with_interval, 2 * plain);  // the sizes depend on the allocator
  const auto& charged = cluster.table().record(*cluster.table().id_of("A")).heap_bytes;
  const std::size_t quiet = charged;
  burst(writer, 1000, 1000);
  EXPECT_GT(charged, quiet);
  for (int i = 0; i < 2; ++i) cluster.advance(101ms);
  EXPECT_EQ(charged, quiet) << "the tables have ended";
}

TEST_F(reader_policy, every_subscription_that_a_full_heap_has_admitted_gets_its_last_value) {
  constexpr std::size_t each_reader = 500;
  for (const char* const options : {"{}", R"({"echo":false})"}) {  // shared tables, and own ones
    cluster.rules.heap_bytes_max = heap_bytes() + 3'000'000;
    use(prices());
    auto writer = cluster.connect("A");
    std::vector<tenancy::member> readers;
    do {
      readers.push_back(subscribed("CONNECT " + std::string(options) + "\r\n"));
      readers.back().send(watchlist((readers.size() - 1) * each_reader, each_reader));
    } while (readers.back().take().find("-ERR") == std::string::npos);
    const std::size_t admitted = cluster.statistics("A").subscriptions;
    ASSERT_GT(admitted, 4 * each_reader);
    std::size_t last_values = 0;
    for (std::size_t i = 0; i < readers.size() * each_reader; ++i) {
      writer.publish("px." + std::to_string(i), std::string(200, '1'));
      writer.publish("px." + std::to_string(i), std::string(210, '2'));
      for (const received& one : readers[i / each_reader].messages())
        last_values += one.payload.front() == '2' ? 1U : 0U;
    }
    // The match cache grows by about 200 bytes for each subject, but tables would take 1,200.
    EXPECT_LT(heap_bytes(), cluster.rules.heap_bytes_max + admitted * 300);
    for (int i = 0; i < 2; ++i) cluster.advance(101ms);
    for (tenancy::member& each : readers) {
      last_values += each.messages().size();
      each.on_wire().reset();
    }
    EXPECT_EQ(last_values, admitted) << options;
    EXPECT_EQ(cluster.worker(0).counts().policy_dropped_msgs.value(), 0U);
    cluster.settle();
  }
}

TEST_F(reader_policy, first_values_precede_a_later_message_of_the_same_read) {
  use(prices());
  auto reader = subscribed();
  auto other = subscribed();
  cluster.connect("A").send("PUB px.a 1\r\na\r\nPUB px.b 1\r\nb\r\nPUB end 1\r\nc\r\n");
  EXPECT_EQ(got(reader), "a b c");
  EXPECT_EQ(got(other), "a b c");
}

TEST_F(reader_policy, a_stalled_reader_keeps_few_large_values) {
  use(prices(100'000));
  auto stalled = subscribed();
  auto prompt = subscribed();
  auto writer = cluster.connect("A");
  stalled.on_wire().stalled = true;
  for (int i = 0; i < 20; ++i) writer.publish("px." + std::to_string(i), std::string(300'000, 'x'));
  EXPECT_EQ(prompt.messages().size(), 20U);
  EXPECT_LT(shown().pending_bytes, 2'000'000U);
  resume(stalled);
  EXPECT_EQ(stalled.messages().size() + shown().flow.dropped.messages, 20U);
}

TEST_F(reader_policy, the_tables_that_a_client_reads_alone_share_its_max_pending) {
  use(prices(10'000));
  std::string operations;
  for (int i = 0; i < 100; ++i)
    operations += "SUB px." + std::to_string(i) + " " + std::to_string(i) + "\r\n";
  auto reader = subscribed(operations);
  auto writer = cluster.connect("A");
  burst(writer, 100, 100);
  EXPECT_LE(shown().pending_bytes, 10'000U);
  EXPECT_EQ(reader.messages().size() + shown().flow.dropped.messages, 100U);
}

TEST_F(reader_policy, a_reader_whose_permissions_change_leaves_the_table_to_the_others) {
  use(prices());
  auto changed = subscribed();
  auto other = subscribed();
  auto writer = cluster.connect("A");
  for (const char* const each : {"a1", "a2"}) writer.publish("px.a", each);
  cluster.logins(0).replace("A").first->may.emplace().subscribe.deny.push_back({"px.a", {}});
  changed.send("CONNECT {}\r\n");
  EXPECT_EQ(got(changed), "a1 a2");
  EXPECT_EQ(got(other), "a1");
  writer.publish("px.a", "a3");
  for (const char* const each : {"b1", "b2", "b3"}) writer.publish("px.b", each);
  cluster.advance(101ms);
  EXPECT_EQ(got(changed), "b1 b3");
  EXPECT_EQ(got(other), "b1 a3 b3");
}

TEST_F(reader_policy, a_reader_of_a_table_is_a_responder_and_can_get_a_503) {
  use(prices());
  auto reader = subscribed("SUB px.* 1\r\n");
  auto other = subscribed("SUB px.* 1\r\nSUB px.a workers 2\r\n");
  auto asker = cluster.connect("A", 1);
  asker.send("SUB inbox 1\r\n");
  asker.publish("px.a", "r", "inbox");
  EXPECT_EQ(got(reader), "r");
  EXPECT_EQ(got(other), "r r");
  EXPECT_EQ(asker.take(), "");
  reader.publish("absent", "", "px.reply");
  EXPECT_THAT(reader.message().headers, testing::StartsWith("NATS/1.0 503"));
}

}  // namespace
}  // namespace wirebird::broker
