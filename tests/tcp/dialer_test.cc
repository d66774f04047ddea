#include "dataplane/tcp/dialer.hh"

#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

#include <set>

namespace wirebird::tcp {

/// A stack with a dialer; the test is the server that is dialled, on port 50000.
class dialling : public dialogue, protected stream::dial_user {
 protected:
  void prepare(dialer::flow_filter receives = {}) {
    under_test = std::make_unique<dialer>(
        *stack_, *wheel_, *dice_, [this](const ip_address&) { return here_.address; }, receives);
  }
  [[nodiscard]] bool dial(std::uint64_t number, duration timeout = 1s) {
    const bool begun = under_test->dial(number, peer_, timeout, *this, clock_.now());
    if (begun) here_.port = last_source_port();
    return begun;
  }
  [[nodiscard]] std::uint16_t last_source_port() const {
    return static_cast<std::uint16_t>(raw_said.back()[0] << 8 | raw_said.back()[1]);
  }
  void TearDown() override {
    iterate();
    under_test.reset();
  }

  std::unique_ptr<dialer> under_test;
  std::vector<std::uint64_t> dialled;
  std::vector<std::pair<std::uint64_t, std::string>> failed;
  bool wants_connections = true;
  std::vector<bool> were_transient;

 private:
  void output_with(header_template& headers, datagram&& packet, instant now) override {
    were_transient.push_back(headers.is_transient);
    datagram_sink::output_with(headers, std::move(packet), now);
  }
  stream::handler* on_dialled(std::uint64_t number, stream::connection& wire, instant) override {
    dialled.push_back(number);
    open_connection = &wire;
    user.below = &wire;
    return wants_connections ? &user : nullptr;
  }
  void on_dial_failed(std::uint64_t number, std::string_view reason, instant) override {
    failed.emplace_back(number, reason);
  }
};

TEST_F(dialling, our_syn_protects_its_neighbour_and_a_syn_ack_does_not) {
  send_from(1000, {.flags = "S"});
  prepare();
  ASSERT_TRUE(dial(1));
  EXPECT_EQ(were_transient, (std::vector{true, false}));
}

TEST_F(dialling, an_answered_syn_gives_the_user_a_connection) {
  prepare();
  ASSERT_TRUE(dial(7));
  EXPECT_GE(here_.port, 49152);
  expect({.flags = "S"});
  EXPECT_TRUE(dialled.empty());
  send({.flags = "SA", .seq = 0, .ack = 1});
  EXPECT_EQ(dialled, std::vector<std::uint64_t>{7});
  expect({.seq = 1, .ack = 1});
  write("CONNECT");
  expect({.flags = "AP", .seq = 1, .ack = 1, .text = "CONNECT"});
  send({.flags = "AP", .seq = 1, .ack = 8, .text = "INFO"});
  EXPECT_EQ(user.received, "INFO");
  EXPECT_EQ(under_test->attempts(), 0U);
  skip_for(2s);
  EXPECT_FALSE(user.ended) << "the timeout is over with the attempt";
}

TEST_F(dialling, a_reset_is_a_refusal) {
  prepare();
  ASSERT_TRUE(dial(1));
  send({.flags = "AR", .seq = 0, .ack = 1});
  iterate();
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].second, "connection refused");
  EXPECT_EQ(stack_->connections(), 0U);
  EXPECT_EQ(under_test->attempts(), 0U);
}

TEST_F(dialling, silence_ends_with_the_timeout) {
  prepare();
  ASSERT_TRUE(dial(1, 1500ms));
  skip_for(1499ms);
  EXPECT_TRUE(failed.empty());
  skip_for(10ms);
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].second, "connection timed out");
  EXPECT_EQ(stack_->connections(), 0U);
}

TEST_F(dialling, an_unwanted_connection_is_reset) {
  prepare();
  wants_connections = false;
  ASSERT_TRUE(dial(1));
  expect({.flags = "S"});
  send({.flags = "SA", .seq = 0, .ack = 1});
  iterate();
  EXPECT_EQ(dialled.size(), 1U);
  EXPECT_TRUE(failed.empty());
  EXPECT_EQ(under_test->attempts(), 0U);
  ASSERT_FALSE(said.empty());
  EXPECT_NE(said.back().flags.find('R'), std::string::npos);
}

TEST_F(dialling, only_ports_that_lead_back_to_the_worker_are_used) {
  const auto is_ours = [&](const endpoint& remote, const endpoint& local) {
    EXPECT_EQ(remote, peer_);
    EXPECT_EQ(local.address, here_.address);
    return local.port % 64 == 5;
  };
  prepare(is_ours);
  constexpr std::uint64_t usable = limits::ephemeral_ports / 64;
  std::set<std::uint16_t> ports;
  for (std::uint64_t number = 0; number < usable; ++number) {
    ASSERT_TRUE(dial(number));
    EXPECT_EQ(here_.port % 64, 5);
    ports.insert(here_.port);
  }
  EXPECT_EQ(ports.size(), usable);
  EXPECT_FALSE(dial(usable)) << "every port that leads back is in use";
}

TEST_F(dialling, a_port_of_a_shared_address_stays_claimed_until_its_connection_has_ended) {
  constexpr std::uint16_t only_free = limits::ephemeral_port_first + 9;
  std::set<std::uint16_t> claimed;
  prepare();
  under_test->claim_through(
      {here_.address,
       [&](const four_tuple& of) {
         return of.local.port == only_free && claimed.insert(of.local.port).second;
       },
       [&](const four_tuple& of) { EXPECT_EQ(claimed.erase(of.local.port), 1U); }});
  ASSERT_TRUE(dial(1));
  EXPECT_EQ(here_.port, only_free);
  EXPECT_FALSE(dial(2));
  EXPECT_EQ(claimed.size(), 1U);
  skip_for(2s);
  EXPECT_TRUE(dial(3));
  EXPECT_EQ(here_.port, only_free);
}

TEST_F(dialling, an_address_of_our_own_needs_no_claim) {
  prepare();
  under_test->claim_through({peer_.address, [](const four_tuple&) { return false; }, {}});
  EXPECT_TRUE(dial(1));
}

TEST_F(dialling, a_full_stack_refuses) {
  options small;
  small.connections_max = 1;
  start(small);
  prepare();
  ASSERT_TRUE(dial(1));
  EXPECT_FALSE(dial(2));
  EXPECT_EQ(stack_->counts().connects_refused.value(), 1U);
  skip_for(2s);
  EXPECT_EQ(failed.size(), 1U);
  EXPECT_TRUE(dial(3));
}

}  // namespace wirebird::tcp
