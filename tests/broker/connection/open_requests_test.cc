// Which requests end the wait of a service. The simulator tests the paths to the callers.
#include "tests/broker/world.hh"

#include <string>

namespace wirebird::broker {
namespace {

class paused_service : public testing::Test {
 protected:
  paused_service() {
    service.send("SUB get 1\r\n");
    slow.send("SUB inbox.slow 1\r\nPUB get inbox.slow 0\r\n\r\n");
    slow.on_wire().stalled = true;
  }
  static world_options with_long_deadline() {
    world_options given;
    given.rules.max_pending = 64 * 1024;
    given.rules.write_deadline = 1h;
    given.rules.ping_interval = 1h;
    return given;
  }
  /// returns: whether the service still waits for the slow caller after this time.
  bool waits_after(duration length) {
    std::string answers;
    for (int i = 0; i < 200; ++i)
      answers += "PUB inbox.slow 5000\r\n" + std::string(5000, 'x') + "\r\n";
    service.send(answers);
    for (duration passed{}; passed < length; passed += 50ms) around.advance(50ms);
    EXPECT_EQ(service.on_wire().paused, slow.is_open());
    return service.on_wire().paused;
  }

  world around{with_long_deadline()};
  client service = around.connect_quiet();
  client slow = around.connect_quiet();
  client other = around.connect_quiet();
};

TEST_F(paused_service, continues_for_a_large_request) {
  other.send("PUB get r 9000\r\n" + std::string(9000, 'x') + "\r\n");
  EXPECT_FALSE(waits_after(5500ms));
}

TEST_F(paused_service, continues_for_repeated_requests) {
  other.send("PUB get r 1\r\na\r\nPUB get r 1\r\nb\r\nPUB get r 1\r\nc\r\nPUB get r 1\r\nd\r\n");
  EXPECT_FALSE(waits_after(5500ms));
}

TEST_F(paused_service, continues_for_a_request_between_those_of_the_slow_caller) {
  other.send("PUB get inbox.other 0\r\n\r\n");
  for (int i = 0; i < 100; ++i) slow.send("PUB get inbox." + std::to_string(i) + " 0\r\n\r\n");
  EXPECT_FALSE(waits_after(5500ms));
}

TEST_F(paused_service, counts_only_the_time_of_its_pause) {
  other.send("PUB get inbox.other 0\r\n\r\n");
  around.advance(20s);
  EXPECT_TRUE(waits_after(4800ms));
  EXPECT_FALSE(waits_after(700ms));
}

TEST_F(paused_service, waits_after_it_has_answered_the_other_caller) {
  other.send("PUB get inbox.other 0\r\n\r\n");
  service.send("PUB inbox.other 0\r\n\r\n");
  EXPECT_TRUE(waits_after(20s));
}

TEST_F(paused_service, waits_in_spite_of_plain_and_stored_messages) {
  other.send("PUB get 0\r\n\r\nPUB get $JS.FC.S.C.1 0\r\n\r\n");
  EXPECT_TRUE(waits_after(20s));
}

TEST_F(paused_service, waits_in_spite_of_a_request_that_it_has_long_ignored) {
  other.send("PUB get inbox.other 0\r\n\r\n");
  around.advance(61s);
  EXPECT_TRUE(waits_after(20s));
}

}  // namespace
}  // namespace wirebird::broker
