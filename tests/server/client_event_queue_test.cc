#include "control/server/workers/client_event_queue.hh"

#include "protocol/plane/messages.hh"

#include <array>
#include <cstring>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

class client_events : public testing::Test {
 protected:
  static constexpr std::size_t budget = std::size_t{4} << 20U;
  using ids = std::vector<std::uint64_t>;

  client_events() { queue_.set_budget(budget); }

  void push(std::uint64_t client, std::uint32_t account = 1, std::int64_t stop_ns = 0,
            std::string_view details = {}) {
    protocol::plane::connection_row row{};
    row.cid = client;
    row.account_id = account;
    row.stop_ns = stop_ns;
    static_cast<void>(queue_.push(row, details, account != 0));
  }
  /// returns: the client of each packet.
  ids flush(std::size_t packets_max = SIZE_MAX) {
    ids sent;
    queue_.collect();
    queue_.flush([&](std::string_view packet) {
      if (sent.size() == packets_max) return false;
      const auto view =
          protocol::plane::message_view::parse(packet).value_or(protocol::plane::message_view());
      const auto event = std::get<protocol::plane::account_client>(
          protocol::plane::decode<protocol::plane::from_wirebird>(view));
      std::memcpy(&sent.emplace_back(), event.row.data(), sizeof sent[0]);
      details_ += event.token;
      return true;
    });
    return sent;
  }
  /// returns: the number of events until the first drop.
  std::size_t fill(std::uint32_t account, std::int64_t stop_ns) {
    const std::size_t before = queue_.size();
    for (const std::uint64_t dropped = queue_.dropped(); queue_.dropped() == dropped;) {
      push(1, account, stop_ns);
      queue_.collect();
    }
    return queue_.size() - before;
  }

  client_event_queue queue_;
  std::string details_;
};

TEST_F(client_events, the_next_control_gets_exactly_the_unconfirmed_ones) {
  for (const std::uint64_t client : {7U, 8U, 9U}) push(client);
  EXPECT_EQ(flush(), ids{});
  queue_.resume(1);
  EXPECT_EQ(flush(), (ids{7, 8, 9}));
  EXPECT_FALSE(queue_.confirm(1));
  queue_.resume(1);
  EXPECT_EQ(flush(), (ids{8, 9}));
  EXPECT_TRUE(queue_.confirm(3));
  EXPECT_EQ(flush(), ids{});
  EXPECT_EQ(queue_.bytes(), 0U);
}

TEST_F(client_events, long_details_continue_after_a_full_link) {
  const std::string details = std::string(40'000, 'a') + std::string(40'000, 'b');
  push(7, 1, 0, details);
  queue_.resume(1);
  EXPECT_EQ(flush(1), ids{7});
  EXPECT_EQ(flush(), (ids{7, 7}));
  EXPECT_EQ(details_, details);
}

TEST_F(client_events, a_flood_leaves_room_for_disconnects_and_other_accounts) {
  fill(0, 1);
  EXPECT_LT(queue_.bytes(), budget / 16) << "failed logins";
  const std::size_t connects = fill(1, 0);
  EXPECT_GT(fill(1, 1), connects / 3);
  EXPECT_GT(fill(2, 0), connects / 3);
  queue_.resume(1);
  const std::size_t window = flush().size();
  EXPECT_LT(window, queue_.size() / 2);
}

TEST_F(client_events, are_bounded_while_the_main_thread_stalls) {
  for (int i = 0; i < 100; ++i) push(1, 1, 0, std::string(budget / 10, 'x'));
  EXPECT_EQ(queue_.dropped(), 91U);
}

TEST_F(client_events, of_each_worker_keep_their_order_for_a_control_without_confirmations) {
  constexpr std::uint64_t count = 4000;
  const auto work = [this](std::uint64_t first) {
    for (std::uint64_t client = first; client < count; client += 2) push(client);
  };
  queue_.resume(0);
  const std::jthread even(work, 0U);
  const std::jthread odd(work, 1U);
  for (std::array<std::uint64_t, 2> next{0, 1}; next[0] < count || next[1] < count;)
    for (const std::uint64_t client : flush())
      ASSERT_EQ(std::exchange(next[client % 2], client + 2), client);
  EXPECT_EQ(queue_.bytes(), 0U);
}

}  // namespace
}  // namespace wirebird::agent
