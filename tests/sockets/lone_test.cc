// Lone input from a ring, and output that goes past the send queue.
#include "dataplane/base/random.hh"
#include "tests/sockets/shared_rings.hh"

#include <chrono>
#include <string>
#include <string_view>

namespace wirebird::sockets {
namespace {

class active_rings : public shared_rings {
 protected:
  /// After one exchange, the connection takes the short step.
  void SetUp() override {
    shared_rings::SetUp();
    write("?");
    home_.run();
    home_.last().say("!");
    home_.run();
    home_.last().received.clear();
    home_.last().offers = 0;
  }
};

TEST_F(active_rings, lone_input_is_a_copy_and_frees_its_space) {
  recorder& session = home_.last();
  session.takes_lone = [&] {
    peer_->memory.to_server().data[1] = '!';
    return session.wire().pending().bytes == 0;
  };
  write("allowed");
  home_.run();
  EXPECT_EQ(session.received, "allowed");
  EXPECT_EQ(session.offers, 0U);
  EXPECT_EQ(counts().received_bytes.value(), 8U);
  EXPECT_EQ(peer_->out.writable(ring_bytes).size(), ring_bytes);
}

TEST_F(active_rings, input_arrives_once_and_in_order_whichever_step_takes_it) {
  recorder& session = home_.last();
  random choices(1);
  std::size_t lone_offers = 0;
  session.takes_lone = [&] {
    ++lone_offers;
    if (choices.chance(1, 3)) return false;
    if (choices.chance(1, 8)) session.wire().pause_reading();
    return true;
  };
  const std::string text = pattern(4 * ring_bytes);
  for (std::size_t written = 0; written < text.size();) {
    const std::size_t most = choices.chance(1, 16) ? 3000 : 200;
    written += write(std::string_view(text).substr(written, 1 + choices.below(most)));
    home_.skip(std::chrono::milliseconds(choices.chance(1, 50) ? 300 : 1));
    home_.run(static_cast<int>(choices.below(3)));
    if (choices.chance(1, 2)) session.wire().resume_reading();
  }
  session.takes_lone = nullptr;
  session.wire().resume_reading();
  become_idle();
  EXPECT_TRUE(session.received == text);
  EXPECT_EQ(counts().received_bytes.value(), text.size() + 1);
  EXPECT_GT(lone_offers, 100U);
}

TEST_F(active_rings, lone_input_does_not_overtake_bytes_that_the_handler_has_left) {
  recorder& session = home_.last();
  session.reader = [](slice_queue&) {};
  write("one ");
  home_.run();
  session.reader = nullptr;
  session.takes_lone = [] { return true; };
  write("two");
  home_.run();
  EXPECT_EQ(session.received, "one two");
}

TEST_F(active_rings, a_handler_may_close_a_corrupt_ring_within_lone_input) {
  recorder& session = home_.last();
  session.takes_lone = [&] {
    peer_->memory.to_client().state->consumed = ~std::uint64_t{0} / 2;
    EXPECT_TRUE(session.wire().output().append_copy(as_bytes(pattern(2 * ring_bytes))));
    session.wire().close(home_.now());
    return true;
  };
  write("last");
  home_.run();
  EXPECT_EQ(session.received, "last");
  EXPECT_TRUE(session.ended());
}

TEST_F(shared_rings, direct_bytes_keep_their_place_and_wake_the_client) {
  recorder& session = home_.last();
  session.say("one ");
  ASSERT_EQ(read(), "one ");
  ASSERT_TRUE(peer_->in.prepare_wait());
  char* const room = session.wire().direct_room(5);
  ASSERT_NE(room, nullptr);
  session.wire().send_direct(std::string_view("two ").copy(room, 5));
  peer_->read_socket();
  EXPECT_EQ(peer_->wake_ups.size(), 1U);
  session.say("three");
  EXPECT_EQ(read(), "two three");
  EXPECT_EQ(counts().sent_bytes.value(), 13U);
}

TEST_F(shared_rings, only_an_open_ring_with_space_and_without_a_limit_has_direct_room) {
  stream::connection& ring = home_.last().wire();
  home_.last().say(pattern(ring_bytes - 10));
  EXPECT_NE(ring.direct_room(10), nullptr);
  EXPECT_EQ(ring.direct_room(11), nullptr);
  ring.set_unsent_max(4096);
  EXPECT_EQ(ring.direct_room(1), nullptr);
  ring.set_unsent_max(0);
  ring.close(home_.now());
  EXPECT_EQ(ring.direct_room(1), nullptr);
  const client on_socket = home_.connect();
  EXPECT_EQ(home_.last().wire().direct_room(1), nullptr);
}

}  // namespace
}  // namespace wirebird::sockets
