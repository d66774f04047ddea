// The FLOW protocol of a route, with a peer that the test plays.
#include "tests/broker/route/route_peers.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class flow_route : public route {
 protected:
  flow_route() : route(with_flow()) {}

  static world_options with_flow() {
    world_options given;
    given.rules.route.connections_max = 4;
    given.rules.max_pending = std::uint64_t{4} << 20U;
    return given;
  }
  /// returns: a confirmed route, or a data connection of the given route.
  client join_with_flow(std::uint64_t data_of = 0) {
    client made{around, accept_route(around)};
    made.send(R"(INFO {"server_id":"PEER","wirebird_flow":{"connection":7}})"
              "\r\n");
    control.peer.data_of = data_of;
    control.register_all();
    made.send("FLOW SYNC 0\r\nRS+ $G far\r\n");
    grant(made);
    return made;
  }
  /// Answers every SYNC in the output.
  static void grant(client& to) {
    const std::string text = to.take();
    for (std::size_t at = 0; (at = text.find("FLOW SYNC ", at)) != std::string::npos; ++at)
      to.send("FLOW ACK " + argument_after("FLOW SYNC ", text.substr(at, 40)) + "\r\n");
  }
  static std::string argument_after(const std::string& words, const std::string& text) {
    const std::size_t begin = text.find(words);
    if (begin == std::string::npos) return "";
    const std::string rest = text.substr(begin + words.size());
    return rest.substr(0, rest.find_first_of(" \r"));
  }
  /// returns: the name under which the peer knows the writer.
  std::string publish_once() {
    writer.send("PUB far 0\r\n\r\n");
    return argument_after("FLOW FROM ", peer.take());
  }
  void pass(duration length) {
    for (duration done{}; done < length; done += 50ms) around.advance(50ms);
  }
  static std::string times(int count, const std::string& front) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text.append(front).append(" 50000\r\n").append(50'000, 'x').append("\r\n");
    return text;
  }

  client peer = join_with_flow();
  client writer = around.connect_quiet();
};

TEST_F(flow_route, a_peer_without_the_offer_gets_a_plain_route) {
  client plain = join();
  plain.send("RS+ $G plain\r\n");
  writer.send("PUB plain 0\r\n\r\n");
  pass(600ms);
  EXPECT_EQ(plain.take(), "RMSG $G plain 0\r\n\r\n");
  EXPECT_EQ(plain.ask("FLOW GO 1\r\n"), "-ERR 'Unknown Protocol Operation'\r\n");
}

// The sender's own route to the member carries the SUB of the inbox first.
TEST_F(flow_route, a_request_without_a_member_here_returns_to_its_sender_once) {
  client third = join();
  third.send("RS+ $G a q 1\r\n");
  EXPECT_NE(peer.ask("RMSG $G a + back q 0\r\n\r\n").find("RMSG $G a + back q q 0\r\n"),
            std::string::npos);
  EXPECT_EQ(third.take(), "");
  peer.send("RMSG $G a + back q q q 0\r\n\r\nRMSG $G a | q 0\r\n\r\n");
  EXPECT_EQ(third.take(), "RMSG $G a + back q q q q 0\r\n\r\nRMSG $G a | q q 0\r\n\r\n");
}

TEST_F(flow_route, a_queue_message_that_no_server_can_get_is_counted) {
  client third = join();
  third.send("RS+ $G a q 1\r\nRS+ $G a\r\n");  // a second copy would reach its plain subscription
  peer.send("RMSG $G a | q 0\r\n\r\n");
  EXPECT_EQ(third.take(), "");
  EXPECT_EQ(around.counts().queue_messages_lost.value(), 1U);
}

TEST_F(flow_route, a_publisher_waits_until_go) {
  peer.send("FLOW WAIT " + publish_once() + " 9 1 1 2000000000\r\nFLOW GO 8\r\n");
  EXPECT_TRUE(writer.on_wire().paused);
  peer.send("FLOW GO 9\r\n");
  EXPECT_FALSE(writer.on_wire().paused);
}

TEST_F(flow_route, a_wait_ends_with_the_route) {
  peer.send("FLOW WAIT " + publish_once() + " 9 1 1 2000000000\r\n");
  peer.send("-ERR 'end'\r\n");
  EXPECT_FALSE(writer.on_wire().paused);
}

TEST_F(flow_route, repeated_waits_end_without_a_new_message) {
  const std::string wait = "FLOW WAIT " + publish_once() + " 9 1 1 18446744073709551615\r\n";
  for (int second = 0; second < 8; ++second, pass(1050ms)) {
    peer.send(wait);
    EXPECT_EQ(writer.on_wire().paused, second < 5) << second;
  }
}

TEST_F(flow_route, a_peer_cannot_stop_a_client_that_sent_it_nothing) {
  client other = around.connect_quiet();
  publish_once();
  for (int name = 0; name < 2000; ++name)
    peer.send("FLOW WAIT " + std::to_string(name) + " 9 1 1 2000000000\r\n");
  EXPECT_TRUE(writer.on_wire().paused);
  EXPECT_FALSE(other.on_wire().paused);
}

TEST_F(flow_route, a_full_window_stops_bulk_but_no_small_message) {
  writer.send(times(40, "PUB far"));
  EXPECT_LT(peer.on_wire().received.size(), 400'000U);
  EXPECT_EQ(around.connect_quiet().ask("PUB far 2\r\nhi\r\nPING\r\n"), "PONG\r\n");
  EXPECT_TRUE(peer.on_wire().received.ends_with("hi\r\n"));
  for (int i = 0; i < 20; ++i) grant(peer);
  EXPECT_EQ(around.counts().route_out_msgs.value(), 41U);
}

TEST_F(flow_route, a_peer_that_grants_nothing_delays_other_subscribers_once) {
  around.connect_quiet().send("SUB far 1\r\n");
  writer.send(times(40, "PUB far"));
  pass(400ms);
  EXPECT_EQ(around.counts().in_msgs.value(), 40U);
}

TEST_F(flow_route, a_late_ack_is_awaited_for_the_sake_of_the_peers_own_subscriber) {
  const std::string name = publish_once();
  peer.send("FLOW WAIT " + name + " 9 1 1 1000\r\nFLOW GO 9\r\nFLOW PACE " + name +
            " 9 9000000\r\n");
  writer.send(times(40, "PUB far"));
  pass(600ms);
  EXPECT_LT(around.counts().in_msgs.value(), 15U);
}

TEST_F(flow_route, a_peer_that_grants_and_reads_nothing_loses_its_route) {
  peer.on_wire().stalled = true;
  writer.send(times(200, "PUB far"));
  pass(6s);
  EXPECT_FALSE(peer.is_open());
  EXPECT_EQ(writer.ask("PING\r\n"), "PONG\r\n");
}

TEST_F(flow_route, a_lagging_subscriber_sends_wait_and_go) {
  writer.send("SUB near 1\r\n");
  writer.on_wire().stalled = true;
  const std::string answer =
      peer.ask("FLOW FROM 77 0\r\n" + times(100, "RMSG $G near") + "FLOW SYNC 5\r\n");
  EXPECT_TRUE(answer.ends_with("FLOW ACK 5\r\n"));
  writer.on_wire().drain();
  around.settle();
  EXPECT_EQ(peer.take(), "FLOW GO " + argument_after("FLOW WAIT 77 ", answer) + "\r\n");
  EXPECT_TRUE(writer.is_open());
}

TEST_F(flow_route, the_output_for_a_peer_that_ignores_waits_is_bounded) {
  writer.send("SUB near 1\r\n");
  writer.on_wire().stalled = true;
  peer.send("FLOW FROM 77 0\r\n" + times(500, "RMSG $G near"));
  EXPECT_FALSE(writer.is_open());
  EXPECT_TRUE(peer.is_open());
}

TEST_F(flow_route, wrong_lines_close_only_their_route) {
  for (const std::string line : {"ACK 3", "AFTER 1", "MARK 1 5 1", "GO", "GO 1 2", "GO -1", "GO 1x",
                                 "GO 18446744073709551616", "NEW 1"}) {
    client wrong = join_with_flow();
    wrong.send("FLOW " + line + "\r\n");
    EXPECT_FALSE(wrong.is_open()) << line;
  }
  EXPECT_TRUE(peer.is_open());
}

TEST_F(flow_route, only_its_own_route_opens_the_fence_of_a_data_connection) {
  client data = join_with_flow(control.opened.front());
  const std::string mark = "FLOW MARK 0 " + std::to_string(control.opened.back()) + " 1\r\n";
  writer.send("SUB near 1\r\n");
  data.send("FLOW AFTER 1\r\nRMSG $G near 0\r\n\r\n");
  join_with_flow().send(mark);
  EXPECT_EQ(writer.take(), "");
  peer.send(mark);
  EXPECT_EQ(writer.take(), "MSG near 1 0\r\n\r\n");
}

TEST_F(flow_route, a_fence_without_a_mark_closes_the_route) {
  client data = join_with_flow(control.opened.front());
  data.send("FLOW AFTER 1\r\n");
  for (int i = 0; i < 64; ++i, pass(500ms)) peer.send("PONG\r\n");
  EXPECT_FALSE(data.is_open());
  EXPECT_FALSE(peer.is_open());
}

TEST_F(flow_route, a_silent_data_connection_closes_the_route) {
  const client data = join_with_flow(control.opened.front());
  for (int i = 0; i < 140; ++i, pass(500ms)) peer.send("PONG\r\n");
  EXPECT_FALSE(data.is_open());
  EXPECT_EQ(control.closed.back(),
            std::pair(control.opened.front(), std::string("Stale Connection")));
}

TEST_F(flow_route, a_data_connection_greets_only_the_server_of_its_route) {
  for (const std::string server_id : {"OTHER", "PEER"}) {
    wire& made =
        *around.wires.emplace_back(std::make_unique<wire>(around.memory, around.input_memory));
    stream::dial_user& host =
        around.broker_->expect_dial(protocol::link_kind::route, 1, "{}", "PEER");
    made.set_handler(*host.on_dialled(1, made, around.now));
    const std::string sent =
        client(around, made).ask(R"(INFO {"server_id":")" + server_id + "\"}\r\n");
    EXPECT_EQ(sent.substr(0, 7), server_id == "PEER" ? "CONNECT" : "");
  }
}

}  // namespace
}  // namespace wirebird::broker
