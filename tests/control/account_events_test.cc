#include "control/daemon/system/account_events.hh"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

/// Account events after their first round. The loop runs only the timer of their pause.
class account_rounds : public testing::Test {
 protected:
  enum account : std::uint32_t { unlimited = 1, few_clients, few_leaves, unknown };

  account_rounds() {
    boost::asio::local::stream_protocol::socket own(sockets_);
    boost::asio::local::connect_pair(own, broker_);
    events_.connect(std::make_shared<broker_client>(std::move(own), broker_client::receiver()));
    log_in(unlimited);
    EXPECT_EQ(rounds_, 1) << "the first login does not wait";
    finish_round();
  }

  void log_in(account id) {
    client_report client{};
    client.account_id = id;
    events_.on_client(std::move(client), accounts_);
  }
  /// Also lets the first part of the pause pass.
  void finish_round() {
    std::exchange(on_snapshot_, nullptr)(snapshot());
    loop_.restart();
    ASSERT_EQ(loop_.run_one(), 1);
  }

  boost::asio::io_context sockets_{1};
  boost::asio::local::stream_protocol::socket broker_{sockets_};
  boost::asio::io_context loop_{1};
  const account_directory accounts_{
      {{.name = "A"}, {.name = "B", .max_connections = 5}, {.name = "C", .max_leafnodes = 5}}};
  message_context context_{.number = 0, .active_servers = 1};
  int rounds_ = 0;
  std::function<void(const snapshot&)> on_snapshot_;
  account_events events_{loop_,
                         [this](const rows_wanted&, std::function<void(const snapshot&)> next) {
                           ++rounds_;
                           on_snapshot_ = std::move(next);
                         },
                         [](auto...) { return true; }, context_};
};

TEST_F(account_rounds, logins_of_a_wave_share_a_round) {
  for (int i = 0; i < 10; ++i) log_in(unlimited);
  EXPECT_EQ(rounds_, 1);
  loop_.run();
  ASSERT_EQ(rounds_, 2);
  finish_round();
  loop_.run();
  EXPECT_EQ(rounds_, 2);
}

TEST_F(account_rounds, a_login_that_may_count_against_a_limit_ends_the_wait) {
  for (const account each : {few_clients, few_leaves, unknown}) {
    const int before = rounds_;
    log_in(each);
    loop_.poll();
    ASSERT_EQ(rounds_, before + 1) << each;
    finish_round();
  }
}

TEST_F(account_rounds, such_a_login_during_a_round_gets_the_next_one_without_that_wait) {
  log_in(few_clients);
  loop_.poll();
  log_in(few_clients);
  finish_round();
  EXPECT_EQ(rounds_, 3);
}

TEST_F(account_rounds, many_logins_end_the_wait) {
  for (int i = 0; i < 64; ++i) log_in(unlimited);
  loop_.poll();
  EXPECT_EQ(rounds_, 2);
}

}  // namespace
}  // namespace wirebird::control
