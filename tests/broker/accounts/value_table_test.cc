// Readers with an `interval` that share a table of last values.
#include "dataplane/base/heap.hh"
#include "protocol/subject.hh"
#include "tests/broker/accounts/reader_policy.hh"
#include "tests/support/seeds.hh"

#include <array>
#include <list>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

/// What docs/slow-consumers.md promises to one subscription. A payload is the number of its
/// message, and the rules are checked for each subject.
struct screen_model {
  struct subject_state {
    std::size_t first = 0;  ///< the oldest and the newest message since the SUB
    std::size_t newest = 0;
    duration newest_at{};
    duration behind_since{};  ///< the time of the oldest message that nothing has made up for
    std::size_t got = 0;
    duration next_at = duration::min();  ///< no value may arrive earlier without an exception
  };

  [[nodiscard]] bool may_get(const std::string& subject) const {
    return protocol::matches(pattern, subject) && !(is_restricted && subject == "px.0");
  }
  void on_published(const std::string& subject, std::size_t number, duration now) {
    subject_state& state = subjects[subject];
    if (state.first == 0) state.first = number;
    if (state.got == state.newest) state.behind_since = now;
    state.newest = number;
    state.newest_at = now;
    ++offered;
  }
  /// `is_on_time`: no PING, request or stall has moved these messages.
  void read(duration now, duration interval, bool is_on_time) {
    std::istringstream text(member.take());
    for (std::string verb, subject, rest; text >> verb;) {
      if (verb != "MSG") continue;
      std::size_t number = 0;
      std::getline(text >> subject, rest) >> number;
      subject_state& state = subjects[subject];
      ASSERT_TRUE(state.first != 0 && number >= state.first) << subject << " is not its own";
      ASSERT_GT(number, state.got) << subject << " goes backwards or comes twice";
      if (is_on_time) {
        EXPECT_EQ(number, state.newest) << subject;
        EXPECT_GE(now, state.next_at) << subject;
      }
      state.next_at = is_on_time && state.got != 0 ? now + interval : duration::min();
      state.got = number;
      state.behind_since = state.newest_at;
      requests_due -= rest.find("inbox") == std::string::npos ? 0U : 1U;
      ++delivered;
    }
  }

  tenancy::member member;
  std::string pattern;
  bool is_restricted = false;
  std::map<std::string, subject_state> subjects{};
  std::size_t offered = 0;
  std::size_t delivered = 0;
  std::size_t requests_due = 0;
  duration resumed_at{};
};

/// One worker with a feed, and screens that join, stall, flush and leave at random.
class market_story {
 public:
  explicit market_story(std::uint64_t seed) : dice_(seed), interval_(seed % 2 == 0 ? 16ms : 400ms) {
    const auth::slow_consumer_rule rule{.policy = protocol::slow_consumer_policy::keep_last,
                                        .interval = interval_,
                                        .subjects = {"px.>"},
                                        .max_unsent = 1024,
                                        .report_loss = true};
    cluster_["A"].stream_exports.push_back({.subject = "px.>"});
    cluster_["B"].stream_imports.push_back(import_of("A", "px.>"));
    for (const char* const name : users) {
      auth::user& user = cluster_.logins(0).add(name);
      user.account = name == users[3] ? "B" : "A";
      user.flow.slow_consumer = rule;
      if (name == users[2]) user.may.emplace().subscribe.deny.push_back({"px.0", {}});
    }
    cluster_.reload();
  }

  void run() {
    auto feed = cluster_.connect("A");
    for (int step = 0; step < 500 && !testing::Test::HasFailure(); ++step) {
      const std::uint64_t choice = dice_.below(100);
      if (screens_.size() < 2 || (choice < 4 && screens_.size() < 10))
        join();
      else if (choice < 60)
        publish(feed, choice >= 57);
      else if (choice < 88)
        pass_time();
      else
        disturb(choice);
    }
    while (!screens_.empty()) leave(screens_.begin());
    const counters& counts = cluster_.worker(0).counts();
    EXPECT_EQ(counts.policy_conflated_msgs.value() + counts.policy_replaced_msgs.value(), missed_);
    EXPECT_EQ(counts.policy_dropped_msgs.value(), counts.policy_replaced_msgs.value());
  }

 private:
  using screen_list = std::list<screen_model>;
  static constexpr std::array<const char*, 4> users{"one", "equal", "restricted", "importer"};

  void join() {
    const std::uint64_t user = dice_.below(users.size());
    const std::string pattern = std::array{"px.*", "px.*", "px.1", ">"}[dice_.below(4)];
    screens_.push_back({cluster_.connect(users[user]), pattern, user == 2});
    screens_.back().member.send("SUB " + pattern + " 1\r\n");
  }

  void publish(tenancy::member& feed, bool is_request) {
    const std::string subject = "px." + std::to_string(dice_.below(1 + dice_.below(12)));
    const auto [last, is_new] = last_tick_.try_emplace(subject, now_);
    const bool is_quiet = now_ - std::exchange(last->second, now_) > 3 * interval_ || is_new;
    feed.publish(subject, std::to_string(++published_) + std::string(100, ' '),
                 is_request ? "inbox" : "");
    for (screen_model& each : screens_) {
      const bool is_due = each.may_get(subject);
      if (is_due) each.on_published(subject, published_, now_);
      if (is_due && is_request) ++each.requests_due;
      if (each.member.on_wire().stalled) continue;
      each.read(now_, interval_, !is_request);
      if (!is_due) continue;
      EXPECT_TRUE(each.subjects[subject].got == published_ || !(is_quiet || is_request)) << subject;
    }
  }

  void pass_time() {
    for (std::uint64_t left = dice_.chance(1, 10) ? 40 : 1 + dice_.below(3); left > 0; --left) {
      now_ += interval_ / 8;
      cluster_.advance(interval_ / 8);
      for (screen_model& each : screens_) {
        if (each.member.on_wire().stalled) continue;
        each.read(now_, interval_, true);
        for (const auto& [subject, state] : each.subjects) {
          const duration wait_max =
              state.got == 0 ? std::min<duration>(interval_, 250ms) : interval_ * 10 / 8;
          EXPECT_TRUE(state.got == state.newest ||
                      now_ - std::max(state.behind_since, each.resumed_at) <= wait_max)
              << subject << " is overdue";
        }
      }
    }
  }

  void disturb(std::uint64_t choice) {
    const auto one =
        std::next(screens_.begin(), static_cast<std::ptrdiff_t>(dice_.below(screens_.size())));
    wire& connection = one->member.on_wire();
    if (choice < 92 && !connection.stalled) {
      connection.stalled = true;
    } else if (choice < 92) {
      resume(*one);
    } else if (choice < 97) {
      one->member.send("PING\r\n");
      if (!connection.stalled) expect_everything(*one);
    } else {
      leave(one);
    }
  }

  void resume(screen_model& one) {
    one.member.on_wire().stalled = false;
    one.member.on_wire().drain();
    cluster_.settle();
    one.read(now_, interval_, false);
    one.resumed_at = now_;
  }

  void expect_everything(screen_model& one) {
    resume(one);
    for (const auto& [subject, state] : one.subjects) EXPECT_EQ(state.got, state.newest) << subject;
    EXPECT_EQ(one.requests_due, 0U);
  }

  void leave(screen_list::iterator one) {
    one->member.send(dice_.chance(1, 2) ? "UNSUB 1\r\n" : "PING\r\n");
    expect_everything(*one);
    std::vector<std::uint64_t> counted;
    const broker& server = *cluster_.worker(0).broker_;
    for (std::size_t place = 0; place < server.places(); ++place)
      if (const auto shown = server.summary(place);
          shown && shown->traffic.out_msgs == one->delivered)
        counted.push_back(shown->flow.totals.conflated + shown->flow.totals.replaced);
    EXPECT_THAT(counted, testing::Contains(one->offered - one->delivered));
    missed_ += one->offered - one->delivered;
    one->member.on_wire().reset();
    cluster_.settle();
    screens_.erase(one);
  }

  tenancy cluster_{1, 1};
  random dice_;
  duration interval_;
  duration now_{};
  screen_list screens_;
  std::map<std::string, duration> last_tick_;
  std::size_t published_ = 0;
  std::size_t missed_ = 0;
};

TEST(value_table, follows_the_manual_while_readers_join_stall_flush_and_leave) {
  const auto seeds = support::seeds_up_to(6);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    market_story(seed).run();
  }
}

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
  // As for a reader that is alone, the limit is for the rows, and their released values add to it.
  constexpr std::size_t rows_max = 10'000 / (320 + 100);
  EXPECT_LE(charged - before, 10'000 + rows_max * 110);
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
  for (std::size_t i = 0; i < 100 * symbols; ++i) {
    writer.publish("px." + std::to_string(i), std::string(3000, 'x'));
    received += prompt.messages().size();
    if (i % 1000 == 0) cluster.advance(101ms);
    ASSERT_LT(heap_bytes(), cluster.rules.heap_bytes_max) << i;
  }
  EXPECT_EQ(received, 100 * symbols);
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
  EXPECT_LT(with_interval, plain + symbols * 260);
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
    cluster.rules.heap_bytes_max = heap_bytes() + 6'000'000;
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
      for (const char digit : {'1', '2'})
        writer.publish("px." + std::to_string(i), std::string(200, digit));
      for (const received& one : readers[i / each_reader].messages())
        last_values += one.payload.front() == '2' ? 1U : 0U;
    }
    EXPECT_LT(heap_bytes(), cluster.rules.heap_bytes_max);
    cluster.advance(101ms);
    for (tenancy::member& each : readers) {
      last_values += each.messages().size();
      each.on_wire().reset();
    }
    EXPECT_EQ(last_values, admitted) << options;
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
