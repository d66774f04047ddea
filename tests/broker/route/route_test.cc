// One worker and a peer that a test plays, byte by byte (protocol/route/README.md).
#include "dataplane/broker/limits.hh"
#include "tests/broker/route/route_peers.hh"

#include <algorithm>
#include <string>
#include <utility>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

TEST_F(route, accepted_peer_gets_info_at_once) {
  client peer{around, accept_route(around)};
  around.settle();
  EXPECT_EQ(peer.take(), "INFO {\"server_id\":\"US\"} \r\n");
}

TEST_F(route, dialled_peer_gets_connect_and_info_at_once) {
  around.wires.push_back(std::make_unique<wire>(around.memory, around.input_memory));
  wire& dialled = *around.wires.back();
  stream::dial_user& all =
      around.broker_->expect_dial(protocol::link_kind::route, 7, R"({"user":"a"})", "");
  stream::handler* const session = all.on_dialled(7, dialled, around.now);
  ASSERT_NE(session, nullptr);
  dialled.set_handler(*session);
  around.settle();
  EXPECT_EQ(dialled.received, "CONNECT {\"user\":\"a\"}\r\nINFO {\"server_id\":\"US\"} \r\n");
  EXPECT_EQ(all.on_dialled(7, dialled, around.now), nullptr);
}

TEST_F(route, peer_reads_on_only_after_its_registration) {
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\nRMSG $G a 1\r\nx\r\n");
  EXPECT_EQ(reader.take(), "");
  control.register_all();
  around.settle();
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\nx\r\n");
}

TEST_F(route, peer_that_ends_before_its_registration_is_closed) {
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\n");
  EXPECT_TRUE(peer.is_open());
  peer.on_wire().send_end();
  around.settle();
  EXPECT_FALSE(peer.is_open());
  EXPECT_EQ(control.closed.size(), 1U);
}

TEST_F(route, new_peer_gets_all_interest_of_clients) {
  client reader = around.connect_quiet();
  reader.send("SUB foo 1\r\nSUB foo 2\r\nSUB bar.* q1 3\r\nSUB bar.* q1 4\r\nSUB > 5\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\n");
  static_cast<void>(peer.take());
  control.register_all();
  around.settle();
  const std::string lines = peer.take();
  EXPECT_NE(lines.find("RS+ $G foo\r\n"), std::string::npos);
  EXPECT_NE(lines.find("RS+ $G bar.* q1 2\r\n"), std::string::npos);
  EXPECT_NE(lines.find("RS+ $G >\r\n"), std::string::npos);
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), 3);
}

TEST_F(route, new_peer_gets_many_groups_at_one_subject_in_steps) {
  constexpr int groups = 1000;
  client reader = around.connect_quiet();
  for (int i = 0; i < groups; ++i)
    reader.send("SUB foo q" + std::to_string(i) + " " + std::to_string(i) + "\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\n");
  static_cast<void>(peer.take());
  control.register_all();
  around.tasks.clock = sim::work_clock(overdue);
  std::string all;
  for (int i = 0; i < 2000; ++i) {
    around.step();
    const std::string lines = std::exchange(peer.on_wire().received, {});
    ASSERT_LE(std::ranges::count(lines, '\n'), slots_per_step);
    all += lines;
  }
  for (int i = 0; i < groups; ++i)
    ASSERT_NE(all.find("RS+ $G foo q" + std::to_string(i) + " 1\r\n"), std::string::npos) << i;
}

TEST_F(route, peer_hears_of_each_change_of_interest) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB foo 1\r\nSUB foo 2\r\n");
  EXPECT_EQ(peer.take(), "RS+ $G foo\r\n");
  reader.send("SUB bar.* q1 3\r\nSUB bar.* q1 4\r\n");
  EXPECT_EQ(peer.take(), "RS+ $G bar.* q1 1\r\nRS+ $G bar.* q1 2\r\n");
  reader.send("UNSUB 3\r\n");
  EXPECT_EQ(peer.take(), "RS+ $G bar.* q1 1\r\n");
  reader.send("UNSUB 4\r\nUNSUB 1\r\n");
  EXPECT_EQ(peer.take(), "RS- $G bar.* q1\r\n");
  reader.on_wire().send_end();
  around.settle();
  EXPECT_EQ(peer.take(), "RS- $G foo\r\n");
}

TEST_F(route, message_is_sent_once_with_the_groups_chosen_there) {
  client peer = join();
  peer.send("RS+ $G foo\r\nRS+ $G bar.* q1 2\r\nRS+ $G bar.> q2 1\r\nRS+ $G bar.x\r\n");
  client writer = around.connect_quiet();
  writer.send("PUB foo 5\r\nhello\r\nPUB foo rep.1 5\r\nhello\r\nPUB foo 0\r\n\r\n");
  EXPECT_EQ(peer.take(),
            "RMSG $G foo 5\r\nhello\r\nRMSG $G foo rep.1 5\r\nhello\r\nRMSG $G foo 0\r\n\r\n");
  writer.send("PUB bar.x 2\r\nhi\r\nPUB bar.x rep.3 2\r\nhi\r\n");
  EXPECT_EQ(peer.take(),
            "RMSG $G bar.x | q1 q2 2\r\nhi\r\nRMSG $G bar.x + rep.3 q1 q2 2\r\nhi\r\n");
  writer.send("HPUB bar.y rep.4 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
  EXPECT_EQ(peer.take(), "HMSG $G bar.y + rep.4 q1 q2 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
  peer.send("RS- $G foo\r\nRS- $G bar.* q1\r\nRS- $G bar.> q2\r\n");
  writer.send("PUB foo 5\r\nhello\r\nPUB bar.x 2\r\nhi\r\n");
  EXPECT_EQ(peer.take(), "RMSG $G bar.x 2\r\nhi\r\n");
}

TEST_F(route, peer_without_headers_gets_the_payload_only) {
  client peer = join(false);
  peer.send("RS+ $G h.>\r\n");
  client writer = around.connect_quiet();
  writer.send("HPUB h.1 18 20\r\nNATS/1.0\r\nA: b\r\n\r\nhi\r\n");
  EXPECT_EQ(peer.take(), "RMSG $G h.1 2\r\nhi\r\n");
}

TEST_F(route, message_of_a_peer_reaches_plain_subscriptions_and_named_groups) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\nSUB a q 2\r\nSUB a r 3\r\n");
  static_cast<void>(peer.take());
  peer.send("RMSG $G a 1\r\nx\r\n");
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\nx\r\n");
  peer.send("RMSG $G a | q none 1\r\ny\r\n");
  EXPECT_EQ(reader.take(), "MSG a 2 1\r\ny\r\nMSG a 1 1\r\ny\r\n");
  peer.send("RMSG $G a | q r q q r 1\r\nw\r\n");
  EXPECT_EQ(reader.take(), "MSG a 2 1\r\nw\r\nMSG a 3 1\r\nw\r\nMSG a 1 1\r\nw\r\n");
  peer.send("HMSG $G a + back r 12 13\r\nNATS/1.0\r\n\r\nz\r\n");
  EXPECT_EQ(
      reader.take(),
      "HMSG a 3 back 12 13\r\nNATS/1.0\r\n\r\nz\r\nHMSG a 1 back 12 13\r\nNATS/1.0\r\n\r\nz\r\n");
  EXPECT_EQ(peer.take(), "");
}

TEST_F(route, member_that_takes_its_last_message_ends_before_the_next_group_is_served) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB a q 1\r\nSUB a r 2\r\nSUB a s 3\r\nUNSUB 1 1\r\nUNSUB 2 1\r\nUNSUB 3 1\r\n");
  static_cast<void>(peer.take());
  peer.send("RMSG $G a | q r s 1\r\nx\r\n");
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\nx\r\nMSG a 2 1\r\nx\r\nMSG a 3 1\r\nx\r\n");
}

TEST_F(route, messages_of_a_peer_go_to_no_other_peer) {
  client one = join();
  client other = join();
  one.send("RS+ $G >\r\n");
  other.send("RS+ $G >\r\n");
  one.send("RMSG $G a back 1\r\nx\r\n");
  EXPECT_EQ(one.take() + other.take(), "");
}

TEST_F(route, group_without_a_member_here_is_passed_on_once) {
  client one = join();
  client other = join();
  other.send("RS+ $G a q 1\r\n");
  one.send("RMSG $G a + back q 1\r\nx\r\n");
  EXPECT_EQ(other.take(), "RMSG $G a + back q q 1\r\nx\r\n");
  EXPECT_EQ(one.take(), "");
}

// Plain subscriptions have it from the publisher's server.
TEST_F(route, message_that_was_passed_on_reaches_its_group_only) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\nSUB a q 2\r\nSUB a r 3\r\n");
  peer.send("RMSG $G a + back q q 1\r\nx\r\n");
  EXPECT_EQ(reader.take(), "MSG a 2 back 1\r\nx\r\n");
}

TEST_F(route, passed_on_message_returns_only_to_peers_that_take_it) {
  client one = join();
  one.send("RS+ $G a q 1\r\nRMSG $G a | q 1\r\nx\r\n");
  EXPECT_EQ(one.take(), "RMSG $G a | q q 1\r\nx\r\n");
  control.peer.takes_back_messages = false;
  client other = join();
  one.send("RS- $G a q\r\n");
  other.send("RS+ $G a q 1\r\nRMSG $G a | q 1\r\nx\r\n");
  EXPECT_EQ(other.take(), "");
}

TEST_F(route, interest_of_a_peer_prevents_the_503) {
  client peer = join();
  client asker = around.connect_quiet();
  asker.send("SUB inbox 1\r\n");
  const std::string refusal = support::no_responders_for("service", "inbox 1");
  EXPECT_EQ(asker.ask("PUB service inbox 0\r\n\r\n"), refusal);
  peer.send("RS+ $G service\r\n");
  EXPECT_EQ(asker.ask("PUB service inbox 0\r\n\r\n"), "");
  peer.on_wire().reset();
  around.settle();
  EXPECT_EQ(asker.ask("PUB service inbox 0\r\n\r\n"), refusal);
}

TEST_F(route, runs_and_large_payloads_arrive_whole) {
  client peer = join();
  peer.send("RS+ $G a\r\n");
  client writer = around.connect_quiet();
  client reader = around.connect_quiet();
  reader.send("SUB b 1\r\n");
  static_cast<void>(peer.take());
  std::string run;
  std::string expected;
  for (int i = 0; i < 100; ++i) {
    run += "PUB a 2\r\n" + std::to_string(10 + i % 90) + "\r\n";
    expected += "RMSG $G a 2\r\n" + std::to_string(10 + i % 90) + "\r\n";
  }
  writer.send(run);
  EXPECT_EQ(peer.take(), expected);
  for (const std::size_t size : {4095U, 4096U, 65'500U, 65'536U, 300'000U}) {
    const std::string body(size, 'x');
    const std::string tail = " " + std::to_string(size) + "\r\n" + body + "\r\n";
    writer.send("PUB a" + tail);
    EXPECT_EQ(peer.take(), "RMSG $G a" + tail);
    peer.send("RMSG $G b" + tail);
    EXPECT_EQ(reader.take(), "MSG b 1" + tail);
  }
}

TEST_F(route, messages_and_interest_of_other_accounts_are_ignored) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB > 1\r\n");
  static_cast<void>(peer.take());
  peer.send("RS+ OTHER a\r\nRMSG OTHER a 3\r\nxyz\r\nRS- OTHER a\r\nRMSG $G b 1\r\ny\r\n");
  EXPECT_EQ(reader.take(), "MSG b 1 1\r\ny\r\n");
  EXPECT_TRUE(peer.is_open());
}

TEST_F(route, request_to_jetstream_is_answered_through_the_system_account) {
  client peer = join();
  client asker = around.connect_quiet();
  asker.send("SUB inbox.1 7\r\n");
  EXPECT_NE(asker.ask("PUB $JS.API.INFO inbox.1 0\r\n\r\n").find("503"), std::string::npos);
  peer.send("RS+ $SYS $JS.API.>\r\n");
  static_cast<void>(peer.take());
  EXPECT_EQ(asker.ask("PUB $JS.API.INFO inbox.1 2\r\nhi\r\n"), "");
  const std::string sent = peer.take();
  const std::size_t begin = sent.rfind("_R_.");
  const std::string reply = sent.substr(begin, sent.find(' ', begin) - begin);
  const std::string prefix = reply.substr(0, reply.rfind('.') + 1);
  const std::size_t block = sent.find("NATS/1.0\r\nNats-Request-Info: {");
  const std::string headers = sent.substr(block, sent.find("\r\n\r\n") + 4 - block);
  EXPECT_THAT(headers, testing::HasSubstr(R"("acc":"$G")"));
  EXPECT_THAT(headers, testing::HasSubstr(R"("kind":"Client")"));
  const std::string sizes =
      std::to_string(headers.size()) + " " + std::to_string(headers.size() + 2);
  EXPECT_EQ(sent, "HMSG $SYS $JS.API.INFO " + reply + " " + sizes + "\r\n" + headers + "hi\r\n");
  peer.send("RMSG $SYS " + reply + " 2\r\nok\r\n");
  EXPECT_EQ(asker.take(), "MSG inbox.1 7 2\r\nok\r\n");
  peer.send("RMSG $SYS " + reply + " 2\r\nok\r\nRMSG $SYS " + prefix + "xyz 2\r\nok\r\n");
  EXPECT_EQ(asker.take(), "");
  EXPECT_TRUE(peer.is_open());
}

TEST_F(route, request_to_jetstream_names_server_and_cluster) {
  around.broker_->set_link_info(protocol::link_kind::route,
                                R"({"server_id":"US","server_name":"us","cluster":"c"})",
                                around.now);
  client peer = join();
  peer.send("RS+ $SYS $JS.API.>\r\n");
  client asker = around.connect_quiet();
  asker.send("PUB $JS.API.STREAM.CREATE.s inbox 0\r\n\r\n");
  EXPECT_THAT(peer.take(), testing::HasSubstr(R"("rtt":1000,"server":"us","cluster":"c")"));
}

TEST_F(route, message_of_a_stream_shows_its_own_subject) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB deliver.x 1\r\nSUB deliver.x q 2\r\n");
  static_cast<void>(peer.take());
  const std::string sent = "RMSG $G deliver.x $JS.ACK.S.C.1.1.1.1.0@orders.new 2\r\nhi\r\n";
  peer.send(sent);
  EXPECT_EQ(reader.take(), "MSG orders.new 1 $JS.ACK.S.C.1.1.1.1.0 2\r\nhi\r\n");
  peer.send("RMSG $G deliver.x + $JS.ACK.S.C.1.1.1.1.0@a.b q 2\r\nhi\r\n");
  EXPECT_EQ(reader.take(),
            "MSG a.b 2 $JS.ACK.S.C.1.1.1.1.0 2\r\nhi\r\n"
            "MSG a.b 1 $JS.ACK.S.C.1.1.1.1.0 2\r\nhi\r\n");
}

TEST_F(route, accounts_do_not_see_each_other) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB > 1\r\nSUB * 2\r\n");
  static_cast<void>(peer.take());
  peer.send("RS+ $SYS >\r\nRMSG $SYS a 1\r\nx\r\n");
  EXPECT_EQ(reader.take(), "");
  client writer = around.connect_quiet();
  writer.send("PUB b 1\r\ny\r\n");
  EXPECT_EQ(peer.take(), "");
  EXPECT_EQ(reader.take(), "MSG b 1 1\r\ny\r\nMSG b 2 1\r\ny\r\n");
}

TEST_F(route, order_to_close_sends_the_error_and_names_the_reason) {
  client peer = join();
  around.broker_->close_link(control.opened.back(), "No Entry", "Duplicate Route", around.now);
  around.settle();
  EXPECT_EQ(peer.take(), "-ERR 'No Entry'\r\n");
  ASSERT_EQ(control.closed.size(), 1U);
  EXPECT_EQ(control.closed[0].second, "Duplicate Route");
}

TEST_F(route, gossip_is_sent_as_it_is) {
  client peer = join();
  around.broker_->send_to_link(control.opened.back(), "INFO {}\r\n", around.now);
  around.settle();
  EXPECT_EQ(peer.take(), "INFO {}\r\n");
}

TEST_F(route, thousands_of_subjects_are_sent_and_forgotten_over_several_iterations) {
  constexpr int subjects = 20'000;
  client reader = around.connect_quiet();
  std::string text;
  for (int i = 0; i < subjects; ++i) {
    const std::string name = (i % 2 == 0 ? "s." : "s.*.") + std::to_string(i);
    text += "SUB " + name + " " + std::to_string(i) + "\r\n";
  }
  reader.send(text);
  client peer{around, accept_route(around)};
  peer.send("INFO {}\r\n");
  static_cast<void>(peer.take());
  control.register_all();
  around.settle();
  const std::string lines = peer.take();
  EXPECT_EQ(std::count(lines.begin(), lines.end(), '\n'), subjects);
  std::string wanted;
  for (int i = 0; i < subjects; ++i)
    wanted += "RS+ $G p." + std::to_string(i) + (i % 4 == 0 ? " q 1" : "") + "\r\n";
  peer.send(wanted);
  peer.on_wire().reset();
  around.settle();
  client asker = around.connect_quiet();
  asker.send("SUB inbox 1\r\n");
  EXPECT_NE(asker.ask("PUB p.1 inbox 0\r\n\r\n"), "");
  EXPECT_NE(asker.ask("PUB p.4 inbox 0\r\n\r\n"), "");
}

TEST_F(route, interest_of_a_peer_takes_a_part_of_each_iteration) {
  constexpr std::size_t subjects = 5000;
  client peer = join();
  std::string wanted;
  for (std::size_t i = 0; i < subjects; ++i) wanted += "RS+ $G p." + std::to_string(i) + "\r\n";
  peer.on_wire().send(wanted);
  around.tasks.clock = sim::work_clock(overdue);
  std::size_t known = 0;
  for (std::size_t i = 0; i < subjects && known < subjects; ++i) {
    around.step();
    const std::size_t before =
        std::exchange(known, around.broker_->route_summaries().at(0).subscriptions);
    ASSERT_LE(known - before, 2 * changes_per_step);
  }
  EXPECT_EQ(known, subjects);
}

TEST_F(route, response_to_the_first_request_of_a_new_peer_is_delivered) {
  client service = around.connect_quiet();
  for (int i = 0; i < 200; ++i)
    service.send("SUB s" + std::to_string(i) + " " + std::to_string(i) + "\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {\"server_id\":\"PEER\"}\r\nRS+ $G inbox\r\nRMSG $G s0 inbox 0\r\n\r\n");
  around.tasks.clock = sim::work_clock(overdue);
  control.register_all();
  for (int i = 0; service.take().empty(); ++i) {
    ASSERT_LT(i, 10'000);
    around.step();
  }
  service.send("PUB inbox 2\r\nhi\r\n");
  EXPECT_TRUE(peer.take().ends_with("RMSG $G inbox 2\r\nhi\r\n"));
}

TEST_F(route, peer_that_does_not_read_the_first_list_is_still_read) {
  around.options_.rules.max_pending = 8192;
  around.broker_->apply(around.options_.rules, around.identity, false, around.now);
  client reader = around.connect_quiet();
  for (int i = 0; i < 2000; ++i)
    reader.send("SUB s" + std::to_string(i) + " " + std::to_string(i) + "\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {\"server_id\":\"PEER\"}\r\nRMSG $G s0 0\r\n\r\n");
  peer.on_wire().stalled = true;
  control.register_all();
  around.settle();
  EXPECT_EQ(reader.take(), "MSG s0 0 0\r\n\r\n");
}

}  // namespace
}  // namespace wirebird::broker
