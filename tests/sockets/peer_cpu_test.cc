#include "dataplane/sockets/peer_cpu.hh"

#include "tests/sockets/world.hh"

#include <cstddef>
#include <vector>

#include <gtest/gtest.h>
#include <sched.h>

namespace wirebird::sockets {
namespace {

/// A transport with one connection from a watched peer. The test's thread plays both ends.
class watched_peer : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(sched_getaffinity(0, sizeof allowed_, &allowed_), 0);
    for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu)
      if (CPU_ISSET(cpu, &allowed_)) cpus.push_back(cpu);
    run_on(cpus.front());
    unwatched = w.connect();
    const open_result opened = open_listener(loopback(), {});
    ASSERT_EQ(opened.error, 0);
    w.transport.engine_cpu().watch(opened.descriptor);
    ASSERT_EQ(w.transport.adopt_listener(opened.descriptor, w), 0);
    w.address = loopback(opened.port);
    peer = w.connect();
  }
  void TearDown() override { sched_setaffinity(0, sizeof allowed_, &allowed_); }

  static void run_on(std::size_t cpu) {
    cpu_set_t only;
    CPU_ZERO(&only);
    CPU_SET(cpu, &only);
    ASSERT_EQ(sched_setaffinity(0, sizeof only, &only), 0);
  }
  /// The peer writes on `cpu`, and the transport reads on the first CPU.
  void receive_from(std::size_t cpu) {
    w.skip(peer_cpu::query_interval);
    run_on(cpu);
    ASSERT_EQ(peer.write("x"), 1U);
    run_on(cpus.front());
    w.last().received.clear();
    ASSERT_TRUE(w.run_until([this] { return w.last().received == "x"; }));
  }
  bool needs_this_cpu() { return w.transport.engine_cpu().needs_this_cpu(w.now()); }

  world w;
  client unwatched;
  client peer;
  std::vector<std::size_t> cpus;

 private:
  cpu_set_t allowed_{};
};

TEST_F(watched_peer, needs_a_shared_cpu_only_for_a_while_after_its_own_output) {
  receive_from(cpus.front());
  EXPECT_FALSE(needs_this_cpu());
  w.handlers.front()->say("for another connection");
  EXPECT_FALSE(needs_this_cpu());
  w.last().say("request");
  EXPECT_TRUE(needs_this_cpu());
  w.skip(peer_cpu::work_time);
  EXPECT_FALSE(needs_this_cpu());
}

TEST_F(watched_peer, is_followed_to_another_cpu_and_back) {
  if (cpus.size() < 2) GTEST_SKIP() << "this process has only one CPU";
  for (const std::size_t cpu : {cpus.front(), cpus.back(), cpus.front()}) {
    receive_from(cpu);
    w.last().say("request");
    EXPECT_EQ(needs_this_cpu(), cpu == cpus.front());
  }
}

}  // namespace
}  // namespace wirebird::sockets
