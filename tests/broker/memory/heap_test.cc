// Memory that clients hold outside the arena: which clients get no more, and which do.
#include "dataplane/base/heap.hh"

#include "dataplane/broker/memory/heap_rules.hh"
#include "tests/broker/lanes/two_workers.hh"
#include "tests/broker/world.hh"

#include <cstddef>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

constexpr std::size_t mebibyte = 1024 * 1024;

options with_room(std::size_t bytes) {
  options rules;
  rules.heap_bytes_max = heap_bytes() + bytes;
  return rules;
}

/// As many tokens as a control line of 4 KiB holds.
std::string long_pattern(std::size_t number) {
  std::string subject = std::to_string(number);
  while (subject.size() < 4000) subject += ".a";
  return subject + ".*";
}

/// Subscribes until the broker refuses. returns: the number of accepted subscriptions.
std::size_t subscribe_to_all(client& greedy, std::string (*subject)(std::size_t),
                             std::size_t most) {
  for (std::size_t i = 0; i < most; ++i) {
    const std::string answer = greedy.ask("SUB " + subject(i) + " " + std::to_string(i) + "\r\n");
    if (answer == "-ERR 'maximum subscriptions exceeded'\r\n") return i;
    EXPECT_EQ(answer, "");
  }
  return most;
}

TEST(heap, greedy_client_gets_half_of_the_heap_and_the_next_finds_room) {
  world_options given;
  given.rules = with_room(32 * mebibyte);
  world around(given);
  client greedy = around.connect_quiet();
  EXPECT_LT(subscribe_to_all(greedy, long_pattern, 10'000), 10'000U);
  EXPECT_TRUE(greedy.is_open()) << "as with max_subscriptions";
  EXPECT_GT(around.counts().subscriptions_no_memory.value(), 0U);
  EXPECT_LT(heap_bytes(), given.rules.heap_bytes_max - 8 * mebibyte);

  client modest = around.connect_quiet();
  EXPECT_EQ(modest.ask("SUB " + long_pattern(1) + " 1\r\nPING\r\n"), "PONG\r\n");
  greedy.send("UNSUB 0\r\nUNSUB 1\r\nUNSUB 2\r\n");
  EXPECT_EQ(greedy.ask("SUB short 0\r\nPING\r\n"), "PONG\r\n") << "what it gives back is free";
}

TEST(heap, literal_subjects_and_queue_groups_count_too) {
  for (const char* kind : {"literal ", "groups "}) {
    world_options given;
    given.rules = with_room(8 * mebibyte);
    world around(given);
    client greedy = around.connect_quiet();
    std::string answer;
    for (int i = 0; answer.empty() && i < 10'000; ++i) {
      const std::string number = std::to_string(i);
      const std::string text(3000, 'x');
      answer = greedy.ask(*kind == 'l' ? "SUB " + text + number + " " + number + "\r\n"
                                       : "SUB a " + text + number + " " + number + "\r\n");
    }
    EXPECT_EQ(answer, "-ERR 'maximum subscriptions exceeded'\r\n") << kind;
    EXPECT_LT(heap_bytes(), given.rules.heap_bytes_max) << kind;
  }
}

TEST(heap, many_greedy_clients_leave_room_for_one_more) {
  world_options given;
  given.rules = with_room(32 * mebibyte);
  world around(given);
  std::vector<client> all;
  for (int i = 0; i < 8; ++i) {
    all.push_back(around.connect_quiet());
    static_cast<void>(subscribe_to_all(all.back(), long_pattern, 10'000));
  }
  client modest = around.connect_quiet();
  EXPECT_EQ(modest.ask("SUB a 1\r\nSUB b.* 2\r\nPING\r\n"), "PONG\r\n");
}

TEST(heap, full_heap_refuses_new_clients_and_keeps_the_others) {
  world_options given;
  given.rules = with_room(4 * mebibyte);
  world around(given);
  client old = around.connect_quiet();
  client late = around.connect();
  static_cast<void>(late.take());
  const std::string others(8 * mebibyte, 'x');
  client next = around.connect();
  EXPECT_NE(next.take().find("\r\n-ERR 'maximum connections exceeded'\r\n"), std::string::npos);
  EXPECT_FALSE(next.is_open());
  EXPECT_EQ(late.ask("CONNECT {\"verbose\":false}\r\n"), "-ERR 'maximum connections exceeded'\r\n");
  EXPECT_EQ(around.counts().connections_no_memory.value(), 2U);
  EXPECT_EQ(old.ask("PUB a 1\r\nx\r\nPING\r\n"), "PONG\r\n");
}

// The subscribers share each payload, so their lists of output fill the heap long before the arena.
TEST(heap, stuck_subscribers_of_one_subject_leave_room_for_logins) {
  world_options given;
  given.rules = with_room(8 * mebibyte);
  world around(given);
  std::vector<client> stuck;
  for (int i = 0; i < 200; ++i) {
    stuck.push_back(around.connect_quiet());
    stuck.back().send("SUB a 1\r\n");
    stuck.back().on_wire().stalled = true;
  }
  client bystander = around.connect_quiet();
  bystander.send("SUB rare 1\r\n");
  bystander.on_wire().stalled = true;
  client writer = around.connect_quiet();
  std::string batch = "PUB rare 4096\r\n" + std::string(4096, 'x') + "\r\n";
  for (int i = 0; i < 10; ++i) batch += "PUB a 4096\r\n" + std::string(4096, 'x') + "\r\n";
  for (int round = 0; round < 220; ++round) {
    writer.send(batch);
    around.advance(20ms);
    ASSERT_LT(heap_bytes(), given.rules.heap_bytes_max) << round;
  }
  EXPECT_TRUE(bystander.is_open()) << "its short list is not the cause";
  EXPECT_GT(around.counts().slow_consumers_output_limit.value(), 0U);
  EXPECT_LT(around.counts().slow_consumers_output_limit.value(), stuck.size());
  EXPECT_EQ(around.connect_quiet().ask("SUB b 1\r\nPING\r\n"), "PONG\r\n");
}

class heap_of_two_workers : public two_workers {
 protected:
  heap_of_two_workers() : two_workers(with_room(32 * mebibyte)) {}
};

TEST_F(heap_of_two_workers, memory_on_other_workers_counts) {
  client greedy = here.connect_quiet();
  std::string answer;
  for (std::size_t i = 0; answer.empty() && i < 10'000; ++i) {
    answer = greedy.ask("SUB " + long_pattern(i) + " " + std::to_string(i) + "\r\n");
    settle();
  }
  EXPECT_EQ(answer, "-ERR 'maximum subscriptions exceeded'\r\n");
  EXPECT_LT(heap_bytes(), here.options_.rules.heap_bytes_max);
  client modest = there.connect_quiet();
  EXPECT_TRUE(modest.is_open());
  EXPECT_EQ(modest.ask("SUB a 1\r\n"), "");
}

/// The parameter is how many of 200 stuck subscribers are on the publisher's worker.
class stuck_on_two_workers : public two_workers, public testing::WithParamInterface<int> {
 protected:
  stuck_on_two_workers() : two_workers(with_room(10 * mebibyte)) {}
};

TEST_P(stuck_on_two_workers, leave_room_for_logins) {
  std::vector<client> stuck;
  for (int i = 0; i < 200; ++i) {
    stuck.push_back((i < GetParam() ? here : there).connect_quiet());
    stuck.back().send("SUB a 1\r\n");
    stuck.back().on_wire().stalled = true;
  }
  client writer = here.connect_quiet();
  settle();
  std::string batch;
  for (int i = 0; i < 10; ++i) batch += "PUB a 4096\r\n" + std::string(4096, 'x') + "\r\n";
  for (int round = 0; round < 220; ++round) {
    writer.send(batch);
    here.advance(20ms);
    there.advance(20ms);
    ASSERT_LT(heap_bytes(), here.options_.rules.heap_bytes_max) << round;
  }
  const auto closed = here.counts().slow_consumers_output_limit.value() +
                      there.counts().slow_consumers_output_limit.value();
  EXPECT_GT(closed, 0U);
  EXPECT_LT(closed, stuck.size());
  for (world* const each : {&here, &there}) {
    client newcomer = each->connect_quiet();
    newcomer.send("SUB b 1\r\nPING\r\n");
    settle();
    EXPECT_EQ(newcomer.take(), "PONG\r\n");
  }
}

INSTANTIATE_TEST_SUITE_P(heap, stuck_on_two_workers, testing::Values(0, 40, 100, 200));

TEST(heap, estimated_memory_of_a_subscription_is_right) {
  const auto cost = [](const std::string& subject, const std::string& queue) {
    world around;
    client one = around.connect_quiet();
    constexpr std::size_t count = 3000;
    std::size_t said = 0;
    const std::size_t before = heap_bytes();
    for (std::size_t i = 0; i < count; ++i) {
      const std::string number = std::to_string(i);
      const std::string named = number + subject;
      one.send("SUB " + named + " " + queue + " " + number + "\r\n");
      said += subscription_bytes(named, queue, number, {});
    }
    return static_cast<double>(heap_bytes() - before) / static_cast<double>(said);
  };
  for (const char* subject : {".a", ".a.*", ".a.b.c.d.e.f.g.h.i.j.k.l.m.n.o.p.*", ".*.*.*.*.>"})
    for (const char* queue : {"", "workers"}) {
      const double share = cost(subject, queue);
      EXPECT_GT(share, 0.4) << subject << " " << queue;
      EXPECT_LT(share, 1.2) << subject << " " << queue;
    }
}

}  // namespace
}  // namespace wirebird::broker
