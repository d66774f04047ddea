// The short path of a lone message must do what the general path does.
#include "dataplane/broker/connection/output/eviction.hh"
#include "tests/broker/accounts/tenancy.hh"
#include "tests/broker/lanes/two_workers.hh"
#include "tests/support/seeds.hh"

#include <array>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {
namespace {

/// Random operations of clients on two workers. Most of them arrive alone.
class lone_dialogue : worker_pair {
 public:
  lone_dialogue(std::uint64_t seed, bool has_short_paths)
      : worker_pair(options_for(seed)), choices_(seed) {
    constexpr std::array<std::string_view, 6> kinds{quiet_json,
                                                    quiet_json,
                                                    R"({"verbose":false,"pedantic":true})",
                                                    R"({"verbose":false,"echo":false})",
                                                    R"({"verbose":true,"headers":true})",
                                                    quiet_json};
    for (const std::string_view kind : kinds) {
      world& home = seed % 2 == 0 && choices_.chance(1, 3) ? there : here;
      wire& made = clients_.emplace_back(home.connect(kind)).on_wire();
      const std::size_t ring_bytes = std::array<std::size_t, 3>{0, 100, 4096}.at(choices_.below(3));
      made.lone_input_by = has_short_paths ? &home.tasks : nullptr;
      made.ring_bytes = has_short_paths ? ring_bytes : 0;
    }
  }

  /// returns: the bytes of each client, and the counters of both workers.
  std::vector<std::string> play() {
    for (int i = 0; i < 400; ++i) {
      // Clients take turns, because an earlier flush may change what another one's message meets.
      client& one = clients_[choices_.below(clients_.size())];
      act(one);
      if (choices_.chance(1, 4)) act(one);
      settle();
      if (choices_.chance(1, 50)) here.advance(20ms);
    }
    for (client& each : clients_) {
      each.on_wire().stalled = false;
      each.on_wire().drain();
    }
    settle();
    std::vector<std::string> seen;
    for (client& each : clients_) {
      seen.push_back(each.take());
      lone_inputs += each.on_wire().lone_inputs;
      direct_sends += each.on_wire().direct_sends;
    }
    for (const world* const each : {&here, &there})
      each->counts().for_each([&](std::string_view name, const counter& count) {
        // A pedantic client's wildcard is looked up once more before the parser gets it.
        if (!name.contains("match_cache"))
          seen.push_back(std::string(name) + " " + std::to_string(count.value()));
      });
    return seen;
  }

  std::size_t lone_inputs = 0;
  std::size_t direct_sends = 0;

 private:
  static world_options options_for(std::uint64_t seed) {
    world_options given;
    given.seed = seed;
    given.rules.max_pending = seed % 5 == 0 ? 16 * 1024 : given.rules.max_pending;
    return given;
  }

  void act(client& one) {
    wire& end = one.on_wire();
    const std::string sid = std::to_string(choices_.below(2));
    switch (choices_.below(24)) {
      case 0: return end.send("SUB " + subject() + " " + sid + "\r\n");
      case 1: return end.send("SUB " + subject() + " q " + sid + "\r\n");
      case 2: return end.send("UNSUB " + sid + (choices_.chance(1, 3) ? " 9\r\n" : "\r\n"));
      case 3: return end.send(message(one) + "PING\r\n");
      case 4: {
        const std::string text = message(one);
        return end.send(text, 1 + choices_.below(text.size()));
      }
      case 5:
        end.stalled = choices_.chance(1, 3);
        return end.stalled ? end.read(choices_.below(end.output().size() + 1)) : end.drain();
      default: return end.send(message(one));
    }
  }

  std::string subject() {
    constexpr std::array names{"a.a", "a.b", "b", "_INBOX.with.a.longer.name", "a.*"};
    return names.at(choices_.below(names.size()));
  }

  std::string message(const client& from) {
    std::string line = subject();
    if (choices_.chance(1, 3)) line += choices_.chance(1, 20) ? " $JS.ACK.x" : " " + subject();
    std::string body = std::to_string(++number_);
    body.resize(choices_.below(choices_.chance(1, 8) ? 2500 : 80), '.');
    const bool has_headers = &from - clients_.data() < 2 && choices_.chance(1, 4);
    if (!has_headers)
      return "PUB " + line + " " + std::to_string(body.size()) + "\r\n" + body + "\r\n";
    const std::string block = choices_.chance(1, 5) ? "NATS/1.0\r\nNats-Request-Info: {}\r\n\r\n"
                                                    : "NATS/1.0\r\nKey: value\r\n\r\n";
    return "HPUB " + line + " " + std::to_string(block.size()) + " " +
           std::to_string(block.size() + body.size()) + "\r\n" + block + body + "\r\n";
  }

  random choices_;
  std::vector<client> clients_;
  std::uint64_t number_ = 0;
};

TEST(lone_messages, give_the_same_bytes_and_counts_with_and_without_the_short_paths) {
  const support::seed_range seeds = support::seeds_up_to(30);
  std::size_t lone_inputs = 0;
  std::size_t direct_sends = 0;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    lone_dialogue with(seed, true);
    const std::vector<std::string> found = with.play();
    const std::vector<std::string> wanted = lone_dialogue(seed, false).play();
    for (std::size_t i = 0; i < wanted.size(); ++i)
      ASSERT_EQ(found.at(i), wanted[i]) << "entry " << i << " with WIREBIRD_SEEDS=" << seed;
    lone_inputs += with.lone_inputs;
    direct_sends += with.direct_sends;
  }
  if (seeds.first == seeds.last) return;
  EXPECT_GT(lone_inputs, 1000U);
  EXPECT_GT(direct_sends, 50U);
}

constexpr std::string_view lone_publish = "PUB a 2\r\nhi\r\n";
constexpr std::string_view lone_delivery = "MSG a 1 2\r\nhi\r\n";

/// Runs only the read of this text, and no task.
void read_alone(wire& from, std::string_view text, instant now) {
  from.send(text);
  from.poll(now);
}

class lone_message : public testing::Test {
 protected:
  lone_message() {
    reader.send("SUB a 1\r\n");
    reader.on_wire().ring_bytes = 1024;
  }
  void publish() { read_alone(writer.on_wire(), lone_publish, around.now); }

  world around;
  client reader = around.connect_quiet();
  client writer = around.connect_quiet();
};

TEST_F(lone_message, is_sent_within_the_read_and_takes_no_memory) {
  publish();
  EXPECT_EQ(reader.take(), lone_delivery);
  EXPECT_EQ(reader.on_wire().direct_sends, 1U);
  EXPECT_EQ(around.memory.blocks_in_use(), 0U);
  EXPECT_FALSE(around.tasks.has(stream::work_class::interactive));
}

TEST_F(lone_message, takes_the_send_queue_if_the_ring_is_too_full) {
  reader.on_wire().ring_bytes = lone_delivery.size() - 1;
  publish();
  EXPECT_EQ(reader.take(), lone_delivery);
  EXPECT_EQ(reader.on_wire().direct_sends, 0U);
}

TEST_F(lone_message, reaches_a_queue_member_within_the_read) {
  reader.send("UNSUB 1\r\nSUB a q 1\r\n");
  publish();
  EXPECT_EQ(reader.take(), lone_delivery);
}

TEST_F(lone_message, does_not_pass_a_backlog_through_the_ring) {
  reader.on_wire().stalled = true;
  writer.send("PUB a 1\r\n0\r\n");
  reader.on_wire().stalled = false;
  publish();
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\n0\r\n" + std::string(lone_delivery));
}

TEST_F(lone_message, precedes_the_close_of_its_subscriber) {
  publish();
  read_alone(reader.on_wire(), "nonsense\r\n", around.now);
  around.settle();
  EXPECT_EQ(reader.take(), std::string(lone_delivery) + "-ERR 'Unknown Protocol Operation'\r\n");
}

TEST_F(lone_message, precedes_a_shutdown) {
  publish();
  around.broker_->shutdown(around.now);
  around.settle();
  EXPECT_EQ(reader.take(), lone_delivery);
  EXPECT_FALSE(reader.is_open());
}

TEST(lone_messages, precede_a_new_policy_and_then_follow_it) {
  tenancy cluster(1, 1);
  cluster["A"];
  cluster.reload();
  auto reader = cluster.connect("A");
  auto writer = cluster.connect("A");
  reader.send("SUB a 1\r\n");
  reader.on_wire().ring_bytes = 1024;
  writer.on_wire().lone_input_by = &cluster.worker(0).tasks;
  read_alone(writer.on_wire(), lone_publish, cluster.worker(0).now);
  cluster["A"].flow.slow_consumer = {protocol::slow_consumer_policy::drop_oldest, 100'000};
  cluster.reload();
  writer.send(lone_publish);
  EXPECT_EQ(reader.messages().size(), 2U);
  EXPECT_EQ(reader.on_wire().direct_sends, 1U);
}

TEST_F(lone_message, is_echoed_only_after_the_read) {
  const std::size_t flushes = reader.on_wire().flushes;
  read_alone(reader.on_wire(), lone_publish, around.now);
  EXPECT_EQ(reader.on_wire().lone_inputs, 1U);
  EXPECT_EQ(reader.on_wire().flushes, flushes);
  around.settle();
  EXPECT_EQ(reader.take(), lone_delivery);
}

TEST_F(lone_message, leaves_a_flush_that_could_evict_to_its_task) {
  wire& slow = reader.on_wire();
  slow.stalled = true;
  while (slow.output().pieces() < slow_consumer_eviction::long_list_pieces) {
    buffer* const block = around.memory.take(1);
    block->bytes[0] = ' ';
    slow.output().append(slice(*block, block->bytes, 1));
  }
  const std::size_t flushes = slow.flushes;
  const std::size_t lone_inputs = writer.on_wire().lone_inputs;
  publish();
  EXPECT_EQ(writer.on_wire().lone_inputs, lone_inputs + 1);
  EXPECT_EQ(slow.flushes, flushes);
  around.settle();
  EXPECT_EQ(slow.flushes, flushes + 1);
}

TEST_F(lone_message, outlasts_a_subscriber_that_fails_in_the_flush) {
  reader.on_wire().on_flush = [this] { reader.on_wire().reset(); };
  publish();
  around.settle();
  EXPECT_FALSE(reader.is_open());
  EXPECT_EQ(writer.ask("PUB a reply 0\r\n\r\nPING\r\n"), "PONG\r\n");
}

TEST_F(two_workers, a_lone_message_does_not_overtake_an_older_record) {
  client reader = here.connect_quiet();
  client near = here.connect_quiet();
  client far = there.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  far.send("PUB a 1\r\n0\r\n");
  read_alone(near.on_wire(), lone_publish, here.now);
  settle();
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\n0\r\n" + std::string(lone_delivery));
}

}  // namespace
}  // namespace wirebird::broker
