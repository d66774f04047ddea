// wirebird-control as a client of the system account.
#include "tests/broker/lanes/two_workers.hh"

#include <memory>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

constexpr std::string_view subject = "$SYS.REQ.SERVER.PING";

client connect_control(world& around) {
  around.wires.push_back(std::make_unique<wire>(around.memory, around.input_memory));
  wire& made = *around.wires.back();
  made.set_handler(around.broker_->on_control(made, around.now));
  return {around, made};
}

TEST(control_client, is_no_client_that_pages_show) {
  world around;
  client control = connect_control(around);
  EXPECT_EQ(control.ask("SUB $SYS.REQ.SERVER.PING 1\r\nPING\r\n"), "PONG\r\n");
  control.send("PUB $SYS.SERVER.N.STATSZ 2\r\n{}\r\n");
  EXPECT_TRUE(around.broker_->serves_control());
  EXPECT_EQ(around.broker_->places(), 0U);
  EXPECT_EQ(around.broker_->sessions(), 0U);
  EXPECT_EQ(around.broker_->open_sessions(), 0U);
  EXPECT_EQ(around.broker_->subscriptions(), 0U);
  EXPECT_EQ(around.counts().in_msgs.value(), 0U);
  EXPECT_TRUE(around.events.lines.empty());
}

TEST(control_client, gets_nothing_of_other_accounts) {
  world around;
  client control = connect_control(around);
  client other = around.connect_quiet();
  control.send("SUB > 1\r\n");
  other.send("SUB > 1\r\n");
  static_cast<void>(other.take());
  const std::string request = "PUB " + std::string(subject) + " inbox 0\r\n\r\n";
  EXPECT_EQ(other.ask(request), "MSG " + std::string(subject) + " 1 inbox 0\r\n\r\n");
  EXPECT_EQ(control.take(), "");
  control.send(request);
  EXPECT_EQ(other.take(), "");
}

TEST(control_client, answers_what_clients_ask_about_their_own_account) {
  world around;
  client control = connect_control(around);
  client other = around.connect_quiet();
  control.send("SUB $SYS.REQ.> 1\r\n");
  other.send("SUB inbox 1\r\n");
  for (const auto& [asked, served] :
       {std::pair<std::string, std::string>{"SERVER.PING.CONNZ", "CONNZ"},
        {"ACCOUNT.PING.CONNZ", "CONNZ"},
        {"ACCOUNT.PING.STATZ", "STATZ"}}) {
    EXPECT_EQ(other.ask("PUB $SYS.REQ." + asked + " inbox 2\r\n{}\r\n"), "");
    const std::string request = control.take();
    const std::string begin = "MSG $SYS.REQ.ACCOUNT.$G." + served + " 1 ";
    const std::size_t at = request.find(begin);
    ASSERT_NE(at, std::string::npos) << request;
    const std::size_t reply = at + begin.size();
    control.send("PUB " + request.substr(reply, request.find(' ', reply) - reply) + " 1\r\nx\r\n");
    EXPECT_EQ(other.take(), "MSG inbox 1 1\r\nx\r\n");
  }
  EXPECT_THAT(other.ask("PUB $SYS.REQ.SERVER.PING.VARZ inbox 0\r\n\r\n"),
              testing::HasSubstr(" 503"));
  EXPECT_EQ(control.take(), "") << "that is for operators";
}

// A client that was not stopped would fill the memory with requests that wait for the lane.
TEST_F(two_workers, client_with_many_requests_to_control_waits_for_a_busy_worker) {
  client control = connect_control(there);
  client other = here.connect_quiet();
  control.send("SUB $SYS.REQ.> 1\r\n");
  settle();
  constexpr int count = 5000;
  std::string requests;
  for (int i = 0; i < count; ++i) requests += "PUB $SYS.REQ.ACCOUNT.PING.STATZ inbox 0\r\n\r\n";
  other.on_wire().send(requests);
  here.settle();
  EXPECT_LT(here.memory.used_bytes(), 256 * 1024U);
  int arrived = 0;
  for (int i = 0; i < 100 && arrived < count; ++i) {
    settle();
    const std::string taken = control.take();
    for (std::size_t at = 0; (at = taken.find("MSG $SYS", at)) != std::string::npos; ++at)
      ++arrived;
  }
  EXPECT_EQ(arrived, count);
  other.send("PING\r\n");
  settle();
  EXPECT_EQ(other.take(), "PONG\r\n");
}

TEST(control_client, answers_requests_that_came_through_a_gateway) {
  world around;
  client control = connect_control(around);
  EXPECT_EQ(control.ask("PUB _GR_.cluster.server.inbox 2\r\n{}\r\nPING\r\n"), "PONG\r\n");
  EXPECT_EQ(around.counts().publishes_refused.value(), 0U);
}

TEST(control_client, leaves_nothing_when_it_ends) {
  world around;
  client control = connect_control(around);
  control.send("SUB $SYS.REQ.SERVER.PING 1\r\n");
  control.on_wire().reset();
  around.settle();
  EXPECT_FALSE(around.broker_->serves_control());
  client next = connect_control(around);
  EXPECT_EQ(next.ask("PING\r\n"), "PONG\r\n");
}

}  // namespace
}  // namespace wirebird::broker
