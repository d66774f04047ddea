// Peers that break the route protocol, stay silent, or meet a limit.
#include "dataplane/broker/types/route_events.hh"
#include "tests/broker/route/route_peers.hh"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {
namespace {

TEST_F(route, wrong_input_closes_that_route_only) {
  for (const std::string_view wrong :
       {"FOO\r\n", "MSG a 1 1\r\nx\r\n", "RS+ $G\r\n", "RMSG $G a x\r\n", "RMSG $G a 1\r\nxxx\r\n",
        "HMSG $G a 9 5\r\nhello\r\n", "-ERR 'Stale Connection'\r\n"}) {
    client other = join();
    client peer = join();
    peer.send(wrong);
    EXPECT_FALSE(peer.is_open()) << wrong;
    EXPECT_TRUE(other.is_open());
    EXPECT_EQ(other.ask("PING\r\n"), "PONG\r\n");
    other.on_wire().reset();
    around.settle();
  }
}

TEST_F(route, lines_too_long_for_clients_close_the_route) {
  for (const std::size_t size : {31U * 1024 + 1, 62'000U, 65'500U}) {
    for (const std::string& line : {"RMSG $G " + std::string(size, 'a') + " 4000\r\n",
                                    "RMSG $G a " + std::string(size, 'b') + " 0\r\n\r\n",
                                    "RS+ $G " + std::string(size, 'c') + "\r\n"}) {
      client peer = join();
      client reader = around.connect_quiet();
      reader.send("SUB > 1\r\n");
      peer.on_wire().send(line, 40'000);
      around.settle();
      EXPECT_FALSE(peer.is_open());
      EXPECT_EQ(reader.take(), "");
      reader.on_wire().reset();
      around.settle();
    }
  }
}

TEST_F(route, longest_lines_for_clients_arrive) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB > 1\r\n");
  static_cast<void>(peer.take());
  const std::string subject(31 * 1024, 'a');
  for (const std::size_t piece : {65'536U, 20'000U}) {
    peer.on_wire().send("RMSG $G " + subject + " 2\r\nhi\r\n", piece);
    around.settle();
    EXPECT_EQ(reader.take(), "MSG " + subject + " 1 2\r\nhi\r\n");
  }
}

TEST_F(route, second_connect_closes_the_route) {
  client peer{around, accept_route(around)};
  peer.send("CONNECT {}\r\n");
  EXPECT_TRUE(peer.is_open());
  peer.send("CONNECT {}\r\n");
  EXPECT_FALSE(peer.is_open());
  EXPECT_EQ(control.connects.size(), 1U);
}

TEST_F(route, dialled_connection_without_room_is_a_failed_dial) {
  around.wires.push_back(std::make_unique<wire>(around.memory, around.input_memory));
  wire& dialled = *around.wires.back();
  dialled.ended = true;
  control.has_room = false;
  stream::dial_user& all = around.broker_->expect_dial(protocol::link_kind::route, 7, "{}", "");
  EXPECT_EQ(all.on_dialled(7, dialled, around.now), nullptr);
  dialled.output().clear();  // as a transport does when it aborts
  ASSERT_EQ(control.failed.size(), 1U);
  EXPECT_EQ(control.failed[0].first, 7U);
}

TEST_F(route, peer_that_answers_no_ping_is_closed) {
  client peer = join();
  around.advance(2s);
  EXPECT_EQ(peer.take(), "PING\r\n");
  around.advance(5min);
  EXPECT_EQ(peer.take(), "PING\r\n-ERR 'Stale Connection'\r\n");
  EXPECT_FALSE(peer.is_open());
}

TEST_F(route, peer_that_never_sends_info_is_closed) {
  client peer{around, accept_route(around)};
  peer.send("PING\r\n");
  around.advance(route_greeting_time_max / 2);
  EXPECT_TRUE(peer.is_open());
  peer.send("PING\r\n");
  around.advance(route_greeting_time_max);
  EXPECT_FALSE(peer.is_open());
}

TEST_F(route, full_event_queue_closes_the_route) {
  client peer = join();
  control.has_room = false;
  peer.send("INFO {}\r\n");
  EXPECT_FALSE(peer.is_open());
}

class route_in_little_memory : public route {
 protected:
  static world_options with_little_memory() {
    world_options given;
    given.arena_bytes = std::size_t{8} * 1024 * 1024;
    return given;
  }
  route_in_little_memory() : route(with_little_memory()) {}
};

TEST_F(route_in_little_memory, interest_for_a_peer_that_never_reads_costs_clients_no_message) {
  client peer = join();
  peer.on_wire().stalled = true;
  client reader = around.connect_quiet();
  client other = around.connect_quiet();
  reader.send("SUB news 1\r\n");
  const std::string change = "SUB " + std::string(4000, 's') + " 1\r\nUNSUB 1\r\n";
  for (int i = 0; i < 2000; ++i) {
    other.send(change + "PUB news 1\r\nx\r\n");
    ASSERT_EQ(reader.take(), "MSG news 1 1\r\nx\r\n") << "after " << i << " changes";
  }
  EXPECT_FALSE(peer.is_open());
}

TEST_F(route, interest_before_registration_closes_the_route) {
  client peer{around, accept_route(around)};
  peer.send("RS+ $G a\r\n");
  EXPECT_FALSE(peer.is_open());
  ASSERT_EQ(control.closed.size(), 1U);
  EXPECT_EQ(control.closed[0].second,
            "Protocol Violation: interest or a message before the greeting");
}

class route_with_small_pending : public route {
 protected:
  static world_options with_small_pending() {
    world_options given;
    given.rules.max_pending = 64 * 1024;
    return given;
  }
  route_with_small_pending() : route(with_small_pending()) {}
};

TEST_F(route_with_small_pending, peer_that_hangs_does_not_stop_messages_for_another_one) {
  client hung = join();
  client good = join();
  hung.send("RS+ $G a\r\n");
  good.send("RS+ $G a\r\n");
  client writer = around.connect_quiet();
  hung.on_wire().stalled = true;
  const std::string message = "PUB a 1000\r\n" + std::string(1000, 'x') + "\r\n";
  constexpr std::size_t messages = 2000;
  for (std::size_t i = 0; i < messages; ++i) {
    writer.on_wire().send(message);
    around.advance(1ms);
  }
  EXPECT_GT(good.take().size(), messages * message.size() * 9 / 10);
}

class route_with_login : public route {
 protected:
  static world_options with_login() {
    world_options given;
    given.rules.route.login_required = true;
    given.rules.route.user_timeout = 5s;
    return given;
  }
  route_with_login() : route(with_login()) {}
};

TEST_F(route_with_login, peer_must_begin_with_connect) {
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\n");
  EXPECT_FALSE(peer.is_open());
  EXPECT_TRUE(peer.take().ends_with("-ERR 'Authorization Violation'\r\n"));
}

TEST_F(route_with_login, connection_has_the_user_timeout_of_routes) {
  EXPECT_EQ(client(around, accept_route(around)).on_wire().user_timeout, 5s);
}

TEST_F(route_with_login, silent_peer_is_closed_after_the_timeout) {
  client peer{around, accept_route(around)};
  around.advance(3s);
  EXPECT_FALSE(peer.is_open());
  EXPECT_TRUE(peer.take().ends_with("-ERR 'Authentication Timeout'\r\n"));
}

TEST_F(route_with_login, connect_is_passed_on) {
  client peer{around, accept_route(around)};
  peer.send("CONNECT {\"user\":\"a\"}\r\nINFO {}\r\n");
  EXPECT_EQ(control.connects, std::vector<std::string>{"{\"user\":\"a\"}"});
  EXPECT_EQ(control.infos, std::vector<std::string>{"{}"});
}

}  // namespace
}  // namespace wirebird::broker
