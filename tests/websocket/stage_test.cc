#include "dataplane/websocket/stage.hh"

#include "tests/sim/stream_ends.hh"

#include <list>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::websocket {
namespace {

using namespace std::string_literals;

/// A short frame of a client, with a mask of zeros.
std::string frame_of(int first, const std::string& payload) {
  return std::string{
             static_cast<char>(first), static_cast<char>(0x80 + payload.size()), 0, 0, 0, 0} +
         payload;
}

const std::string packed_hello = "\xf2\x48\xcd\xc9\xc9\x07\x00"s;

options with_compression() {
  options made;
  made.handshake.compression = true;
  return made;
}

class websocket_stage : public testing::Test {
 protected:
  void TearDown() override {
    for (sim::lower_end& each : wires) {
      session.ended.reset();
      each.end();
    }
    wires.clear();
    under_test.flush();
    EXPECT_EQ(under_test.connections() + memory.used_bytes() + timers.armed(), 0U);
  }
  sim::lower_end& open(std::string_view request = sim::upgrade_request) {
    session.ended.reset();
    sim::lower_end& wire = wires.emplace_back(memory);
    wire.set_handler(*under_test.on_accepted(wire, {}));
    feed(wire, request);
    wire.take();
    return wire;
  }
  void feed(sim::lower_end& wire, std::string_view bytes) {
    wire.receive(bytes);
    wire.poll(timers, tasks, {});
  }

  arena memory{2 * arena_bytes_per_unfinished};
  timer_wheel timers{instant{}};
  sim::scheduler tasks;
  sim::upper_end session;
  stage under_test{with_compression(), session, timers, tasks, memory, session};
  std::list<sim::lower_end> wires;
};

// RFC 6455 1.3 and 5.7, RFC 7692 7.2.3.
TEST_F(websocket_stage, examples_of_the_rfcs_in_pieces_of_any_size) {
  const std::string all =
      std::string(sim::upgrade_request) + "\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58" +
      frame_of(0xc1, packed_hello) + frame_of(0xc1, "\x00\x05\x00\xfa\xffHello\x00"s) +
      frame_of(0xc1, "\x00"s) + frame_of(0xc1, "\xf3\x48\xcd\xc9\xc9\x07\x00\x00"s) +
      frame_of(0xc1, "\xf2\x48\x05\x00\x00\x00\xff\xff\xca\xc9\xc9\x07\x00"s);
  for (std::size_t size = 1; size <= all.size(); ++size) {
    session.received.clear();
    sim::lower_end& wire = open("");
    for (std::size_t at = 0; at < all.size(); at += size) feed(wire, all.substr(at, size));
    EXPECT_NE(wire.take().find(": s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), std::string::npos);
    ASSERT_EQ(session.received + session.refusal, "HelloHelloHelloHelloHello") << size;
    EXPECT_EQ(memory.used_bytes(), 0U) << "an idle connection holds no block";
  }
}

TEST_F(websocket_stage, fault_closes_with_its_reason) {
  for (const auto& [bytes, why] :
       {std::pair{frame_of(0xa2, ""), "reserved bit set"},
        {frame_of(0xc9, ""), "reserved bit set"},
        {frame_of(0x8b, ""), "unknown opcode"},
        {frame_of(0x88, "\x03"), "invalid close status"},
        {frame_of(0x88, "\x03\xed"), "invalid close status"},
        {"\x82" + std::string(13, '\xff'), "invalid frame length"},
        {frame_of(0xc2, packed_hello.substr(0, 3)), "invalid compressed data"}}) {
    sim::lower_end& wire = open();
    feed(wire, bytes);
    EXPECT_TRUE(wire.take().ends_with(why) && wire.is_closed && session.ended) << why;
  }
}

TEST_F(websocket_stage, peer_that_pings_and_does_not_read_gets_the_first_pongs_and_the_last) {
  sim::lower_end& wire = open();
  for (int i = 1000; i < 2000; ++i) feed(wire, frame_of(0x89, std::to_string(i)));
  EXPECT_EQ(wire.take().size(), waiting_pongs_max * 6);
  EXPECT_EQ(wire.take(), "\x8a\x04"s + "1999");
}

TEST_F(websocket_stage, longest_silent_stranger_makes_room_and_no_client_does) {
  sim::lower_end& client = open();
  feed(client, frame_of(0x42, packed_hello));
  sim::lower_end& active = open("GET");
  const sim::lower_end& silent = open("GET");
  feed(active, " /");
  const sim::lower_end& newcomer = open("GET");
  EXPECT_TRUE(silent.is_closed);
  EXPECT_FALSE(client.is_closed || active.is_closed || newcomer.is_closed);
  EXPECT_EQ(under_test.counts().evicted.value(), 1U);
}

TEST_F(websocket_stage, client_waits_for_the_place_of_a_silent_one_and_not_of_a_paused_one) {
  sim::lower_end& paused = open();
  feed(paused, frame_of(0x42, packed_hello));
  session.link->pause_reading();
  sim::lower_end& silent = open();
  feed(silent, frame_of(0x42, packed_hello));
  sim::lower_end& waiting = open();
  feed(waiting, frame_of(0xc2, packed_hello));
  EXPECT_EQ(session.received, "HelloHello");
  waiting.poll(timers, tasks, instant(unfinished_silence_max));
  EXPECT_EQ(session.received, "HelloHelloHello");
  EXPECT_TRUE(silent.is_closed);
  EXPECT_FALSE(paused.is_closed);
}

TEST_F(websocket_stage, compressed_input_without_output_is_limited_before_the_login) {
  std::string nothing;
  for (int i = 0; i < 25; ++i) nothing += "\x00\x00\x00\xff\xff"s;
  std::string frames = frame_of(0x42, "");
  while (frames.size() < 2 * inflated_before_login_max) frames += frame_of(0, nothing);
  for (const bool is_stranger : {false, true}) {
    sim::lower_end& wire = open();
    session.link->websocket()->awaits_login = is_stranger;
    feed(wire, frames);
    EXPECT_TRUE(wire.unread.empty());
    EXPECT_EQ(wire.is_closed, is_stranger);
  }
}

TEST_F(websocket_stage, compressed_message_waits_for_memory) {
  sim::lower_end& wire = open();
  wire.receive(frame_of(0xc2, packed_hello));
  slice_queue all = sim::take_all(memory);
  all.consume(1);  // for decoded input, and none for the inflater
  wire.poll(timers, tasks, {});
  EXPECT_EQ(session.received, "");
  all.clear();
  wire.poll(timers, tasks, instant(std::chrono::seconds(1)));
  EXPECT_EQ(session.received, "Hello");
}

TEST_F(websocket_stage, request_has_a_time_limit_and_tls_is_refused_at_once) {
  EXPECT_TRUE(open("\x16\x03\x01").is_closed);
  const sim::lower_end& upgraded = open();
  sim::lower_end& late = open("GET");
  late.poll(timers, tasks, instant(usual_handshake_timeout));
  EXPECT_TRUE(late.is_closed);
  EXPECT_FALSE(upgraded.is_closed);
  EXPECT_EQ(under_test.counts().handshake_timeouts.value(), 1U);
}

}  // namespace
}  // namespace wirebird::websocket
