// A publisher on one worker, and the route that its worker chooses on another.
#include "tests/broker/lanes/two_workers.hh"
#include "tests/broker/route/route_peers.hh"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class remote_route : public two_workers {
 protected:
  remote_route() : two_workers(with_little_pending()) {
    there.broker_->set_link_info(protocol::link_kind::route, R"({"server_id":"US"})", there.now);
    writer.send("SUB inbox 9\r\n");
  }
  static options with_little_pending() {
    options rules;
    rules.max_pending = std::uint64_t{2} << 20U;
    return rules;
  }
  client join(const std::string& interest) {
    client peer{there, accept_route(there)};
    peer.send("INFO {\"server_id\":\"PEER\"}\r\n");
    control.register_all();
    peer.send(interest);
    settle();
    static_cast<void>(peer.take());
    return peer;
  }
  /// Closes the route after the publisher's worker has chosen it for these messages.
  void close_before_arrival(client& peer, const std::string& messages) {
    there.begin_step();
    writer.send(messages);
    peer.on_wire().reset();
    there.end_step();
    settle();
  }
  registrar control{there};
  client writer = here.connect(R"({"verbose":false,"headers":true,"no_responders":true})");
};

TEST_F(remote_route, gets_one_line_for_each_message_without_another_match) {
  control.peer.has_headers = true;
  client peer = join("RS+ $G *\r\nRS+ $G b q 1\r\n");
  writer.send(
      "PUB a 1\r\n1\r\nPUB b 1\r\n2\r\nHPUB b r 12 13\r\nNATS/1.0\r\n\r\n3\r\nPUB c r 0\r\n\r\n");
  settle();
  EXPECT_EQ(peer.take(),
            "RMSG $G a 1\r\n1\r\nRMSG $G b | q 1\r\n2\r\n"
            "HMSG $G b + r q 12 13\r\nNATS/1.0\r\n\r\n3\r\nRMSG $G c r 0\r\n\r\n");
  EXPECT_EQ(there.counts().match_cache_hits.value() + there.counts().match_cache_misses.value(),
            0U);
  EXPECT_EQ(there.counts().route_out_msgs.value(), 4U);
  EXPECT_EQ(there.counts().route_out_bytes.value(), 15U);
}

TEST_F(remote_route, without_headers_gets_the_payloads) {
  control.peer.has_headers = false;
  client peer = join("RS+ $G *\r\n");
  writer.send("PUB a 0\r\n\r\nHPUB b 12 13\r\nNATS/1.0\r\n\r\nx\r\nPUB c 0000001\r\ny\r\n");
  settle();
  EXPECT_EQ(peer.take(), "RMSG $G a 0\r\n\r\nRMSG $G b 1\r\nx\r\nRMSG $G c 0000001\r\ny\r\n");
}

TEST_F(remote_route, that_has_closed_causes_one_503_for_each_request) {
  for (const char* const interest : {"RS+ $G service\r\n", "RS+ $G service q 1\r\n",
                                     "RS+ $G service\r\nRS+ $G service q 1\r\n"}) {
    client peer = join(interest);
    close_before_arrival(peer, "PUB service inbox 0\r\n\r\nPUB service inbox 1\r\nx\r\n");
    EXPECT_EQ(writer.take(), no_responders + no_responders) << interest;
  }
}

TEST_F(remote_route, that_has_closed_leaves_its_queue_messages_to_another_one) {
  client closing = join("RS+ $G a q 1000\r\n");
  client staying = join("RS+ $G a q 1\r\n");
  close_before_arrival(closing, "PUB a 1\r\n1\r\nPUB a 2\r\n22\r\n");
  EXPECT_EQ(staying.take(), "RMSG $G a | q 1\r\n1\r\nRMSG $G a | q 2\r\n22\r\n");
}

TEST_F(remote_route, that_has_closed_causes_no_second_line_to_a_peer_with_plain_interest) {
  client closing = join("RS+ $G a q 1000\r\n");
  client staying = join("RS+ $G a q 1\r\nRS+ $G a\r\n");
  close_before_arrival(closing, "PUB a 1\r\n1\r\n");
  EXPECT_EQ(staying.take(), "RMSG $G a | q 1\r\n1\r\n");
}

TEST_F(remote_route, that_lags_makes_the_publisher_wait_and_loses_nothing) {
  client peer = join("RS+ $G *\r\n");
  peer.on_wire().stalled = true;
  std::string published, expected;
  for (std::size_t i = 0; i < 3000; ++i) {
    const std::string rest = std::to_string(i) + " 1000\r\n" + std::string(1000, 'x') + "\r\n";
    published += "PUB " + rest;
    expected += "RMSG $G " + rest;
  }
  writer.on_wire().send(published);
  settle();
  EXPECT_GT(here.counts().publishers_throttled.value(), 0U);
  peer.on_wire().stalled = false;
  peer.on_wire().drain();
  settle();
  EXPECT_TRUE(peer.take() == expected);
}

TEST_F(remote_route, is_one_of_hundreds_on_both_workers) {
  here.broker_->set_link_info(protocol::link_kind::route, R"({"server_id":"US"})", here.now);
  registrar own_control{here};
  constexpr std::size_t count = 300;
  std::vector<client> peers;
  peers.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    auto& host = i % 2 == 0 ? here : there;
    peers.push_back(client{host, accept_route(host)});
    peers[i].send("INFO {\"server_id\":\"PEER\"}\r\n");
    (i % 2 == 0 ? own_control : control).register_all();
    peers[i].send("RS+ $G all\r\nRS+ $G " + std::to_string(i) + " q 1\r\n");
    if (i % 3 == 0) peers[i].send("RS- $G all\r\n");
    settle();
    static_cast<void>(peers[i].take());
  }
  writer.send("PUB all 0\r\n\r\n");
  settle();
  for (std::size_t i = 0; i < count; ++i) {
    ASSERT_EQ(peers[i].take(), i % 3 == 0 ? "" : "RMSG $G all 0\r\n\r\n") << i;
    writer.send("PUB " + std::to_string(i) + " 0\r\n\r\n");
    settle();
    ASSERT_EQ(peers[i].take(), "RMSG $G " + std::to_string(i) + " | q 0\r\n\r\n");
  }
}

TEST_F(remote_route, gives_its_number_to_a_later_one_without_its_interest) {
  // Only the last number stays free, so each route needs that of its predecessor.
  crossing::route_numbers& numbers = *lanes.peers_of(0).routes;
  for (std::size_t i = 1; i < crossing::route_numbers::count; ++i) ASSERT_TRUE(numbers.take(1));
  for (std::size_t i = 0; i < 4; ++i) {
    const std::string own = std::to_string(i) + " 0\r\n\r\n";
    client peer = join("RS+ $G " + std::to_string(i) + "\r\n");
    writer.send("PUB " + std::to_string(i - 1) + " 0\r\n\r\nPUB " + own);
    settle();
    ASSERT_EQ(peer.take(), "RMSG $G " + own);
    close_before_arrival(peer, "PUB " + own);
  }
}

}  // namespace
}  // namespace wirebird::broker
