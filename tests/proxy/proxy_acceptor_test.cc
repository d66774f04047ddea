#include "dataplane/proxy/proxy_acceptor.hh"

#include "tests/broker/world.hh"

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::proxy {
namespace {

using testing::HasSubstr;
using testing::StartsWith;
using namespace std::chrono_literals;

struct recorded_refusals final : stream::refusal_sink {
  void on_refused(const endpoint& remote, std::string_view why) noexcept override {
    lines.push_back(to_string(remote) + " " + std::string(why));
  }
  std::vector<std::string> lines;
};

/// A broker behind an proxy_acceptor.
class behind_a_balancer : public testing::Test {
 protected:
  ~behind_a_balancer() override {
    acceptor_.shutdown(world_.now);
    world_.broker_->shutdown(world_.now);
    settle();
    EXPECT_EQ(acceptor_.connections(), 0U);
  }

  broker::wire& connect() {
    world_.wires.push_back(std::make_unique<broker::wire>(world_.memory, world_.input_memory));
    broker::wire& made = *world_.wires.back();
    made.set_handler(*acceptor_.on_accepted(made, world_.now));
    settle();
    return made;
  }
  void send(broker::wire& from, std::string_view text, std::size_t piece_bytes = 65536) {
    for (; !text.empty(); text.remove_prefix(std::min(piece_bytes, text.size()))) {
      from.send(text.substr(0, piece_bytes));
      settle();
    }
  }
  void settle() {
    world_.settle();
    acceptor_.flush();
  }

  broker::world world_;
  recorded_refusals refusals_;
  trusted_senders trusted_;
  counters counts_;
  proxy_acceptor acceptor_{*world_.broker_, world_.timers, world_.memory,
                           refusals_,       trusted_,      counts_};
};

TEST_F(behind_a_balancer, the_client_is_greeted_under_its_own_address) {
  broker::wire& client = connect();
  EXPECT_EQ(client.received, "") << "no INFO before the header";
  send(client, "PROXY TCP4 192.0.2.7 10.0.0.1 5 4222\r\nPING\r\n", 3);
  EXPECT_THAT(client.received, HasSubstr("\"client_ip\":\"192.0.2.7\""));
  EXPECT_THAT(client.received, testing::EndsWith(" \r\nPONG\r\n"));
  EXPECT_EQ(world_.broker_->summary(0)->remote.port, 5);
  EXPECT_EQ(counts_.headers.value(), 1U);
}

TEST_F(behind_a_balancer, a_hint_may_come_before_there_is_a_session) {
  broker::wire& client = *world_.wires.emplace_back(
      std::make_unique<broker::wire>(world_.memory, world_.input_memory));
  const stream::handler* const filter = acceptor_.on_accepted(client, world_.now);
  filter->prefetch_state();
  send(client, "PROXY UNKNOWN\r\nPING\r\n");
  filter->prefetch_state();
  EXPECT_THAT(client.received, testing::EndsWith("PONG\r\n"));
}

TEST_F(behind_a_balancer, header_without_address_keeps_the_connection_s_own) {
  broker::wire& client = connect();
  send(client, "PROXY UNKNOWN\r\n");
  EXPECT_THAT(client.received, HasSubstr("\"client_ip\":\"10.0.0.2\""));
}

TEST_F(behind_a_balancer, connection_without_header_is_closed_and_logged) {
  broker::wire& client = connect();
  send(client, "CONNECT {}\r\n");
  EXPECT_TRUE(client.ended);
  EXPECT_EQ(client.received, "");
  EXPECT_THAT(refusals_.lines, testing::ElementsAre("10.0.0.2:4711 no PROXY header"));
  EXPECT_EQ(counts_.invalid_headers.value(), 1U);
}

TEST_F(behind_a_balancer, a_health_probe_is_only_counted) {
  connect().send_end();
  broker::wire& half = connect();
  send(half, "PROXY TC");
  half.reset();
  settle();
  EXPECT_TRUE(refusals_.lines.empty());
  EXPECT_TRUE(world_.events.lines.empty());
  EXPECT_EQ(counts_.probes.value(), 2U);
}

TEST_F(behind_a_balancer, a_header_has_its_time) {
  broker::wire& client = connect();
  send(client, "PROXY ");
  world_.advance(proxy_acceptor::header_time_max + 10ms);
  settle();
  EXPECT_TRUE(client.ended);
  EXPECT_EQ(counts_.header_timeouts.value(), 1U);
}

TEST_F(behind_a_balancer, header_that_waits_for_the_client_is_logged_with_its_remedies) {
  const broker::wire& client = connect();
  world_.advance(proxy_acceptor::header_time_max + 10ms);
  settle();
  EXPECT_TRUE(client.ended);
  EXPECT_THAT(refusals_.lines, testing::ElementsAre(testing::AllOf(HasSubstr("on_first_ack"),
                                                                   HasSubstr("handshake_first"))));
}

TEST(trusted_senders, prefixes_of_every_length_and_both_families) {
  const auto has = [](const std::string& network, const char* address) {
    return trusted_senders(std::vector{network}).has(*parse_ip(address));
  };
  EXPECT_TRUE(has("10.0.0.1", "10.0.0.1"));
  EXPECT_FALSE(has("10.0.0.1", "10.0.0.0"));
  EXPECT_TRUE(has("10.0.17.9/20", "10.0.31.255"));
  EXPECT_FALSE(has("10.0.17.9/20", "10.0.32.0"));
  EXPECT_FALSE(has("10.0.17.9/20", "10.0.15.255"));
  EXPECT_TRUE(has("0.0.0.0/0", "192.0.2.1"));
  EXPECT_FALSE(has("0.0.0.0/0", "2001:db8::1"));
  EXPECT_FALSE(has("::/0", "192.0.2.1"));
  EXPECT_TRUE(has("2001:db8::/127", "2001:db8::1"));
  EXPECT_FALSE(has("2001:db8::", "2001:db8::1"));
  EXPECT_FALSE(has("invalid", "192.0.2.1"));
}

TEST_F(behind_a_balancer, the_end_of_either_side_leaves_nothing) {
  broker::wire& leaves = connect();
  send(leaves, "PROXY UNKNOWN\r\nSUB a 1\r\n");
  broker::wire& is_closed = connect();
  send(is_closed, "PROXY UNKNOWN\r\nbogus\r\n");
  leaves.send_end();
  settle();
  EXPECT_TRUE(leaves.ended);
  EXPECT_TRUE(is_closed.ended);
  EXPECT_EQ(acceptor_.connections(), 0U);
}

}  // namespace
}  // namespace wirebird::proxy
