// How the broker measures the responses of services, in virtual time.
#include "dataplane/broker/connection/input/response_sampler.hh"
#include "tests/broker/world.hh"

#include <format>
#include <map>
#include <numeric>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

using protocol::plane::response_row;

class responses : public testing::Test {
 protected:
  /// Lets time pass, and ends a window after each second as a worker does.
  void pass(duration time) {
    for (const instant end = around.now + time; around.now < end;) {
      around.advance(std::min(end, window_end) - around.now);
      if (around.now < window_end) continue;
      window_end += 1s;
      broker& own = *around.broker_;
      for (own.end_traffic_window(); !own.rank_some_clients(64);) continue;
      while (!own.expire_some_requests(64, around.now)) continue;
      for (std::size_t place = 0; place < own.response_places(); ++place)
        if (const response_row* const row = own.end_response_window(place, around.now))
          rows[place] = *row;
    }
  }
  /// returns: an unused row if the subject has none.
  [[nodiscard]] response_row row_of(std::string_view subject) const {
    for (const auto& [place, row] : rows)
      if (row.cid != 0 && row.subject.front.view() == subject) return row;
    return {};
  }
  /// returns: the reply subject.
  std::string request(const std::string& subject) {
    std::string reply = "_INBOX.caller." + std::to_string(++requests);
    caller.send("PUB " + subject + " " + reply + " 0\r\n\r\n");
    return reply;
  }
  void answer(const std::string& reply) { service.send("PUB " + reply + " 0\r\n\r\n"); }
  void serve(const std::string& subject, duration time) {
    const std::string reply = request(subject);
    pass(time);
    answer(reply);
  }
  static std::uint64_t answered(const response_row& row) {
    return std::accumulate(row.recent.answered.begin(), row.recent.answered.end(),
                           std::uint64_t{0});
  }
  static std::uint64_t answered_after(const response_row& row, duration time) {
    return row.recent
        .answered[protocol::plane::response_bucket(static_cast<std::uint64_t>(time.count()))];
  }

  world around;
  client caller = around.connect_quiet();
  client service = around.connect(R"({"verbose":false,"name":"pricing"})");
  instant window_end = around.now + 1s;
  std::map<std::size_t, response_row> rows;
  std::uint64_t requests = 0;
};

TEST_F(responses, each_subscription_of_a_client_has_its_own_times) {
  service.send("SUB fast q 1\r\nSUB slow 2\r\n");
  for (int i = 0; i < 5; ++i) {
    serve("fast", 2ms);
    serve("slow", 900ms);
  }
  pass(1s);
  const response_row fast = row_of("fast"), slow = row_of("slow");
  EXPECT_EQ(fast.name.view(), "pricing");
  EXPECT_EQ(fast.queue.view(), "q");
  EXPECT_EQ(fast.requests, 5U);
  EXPECT_EQ(answered_after(fast, 2ms), 5U);
  EXPECT_EQ(answered_after(slow, 900ms), 5U);
  EXPECT_EQ(slow.unanswered + slow.waiting_ns, 0U);
}

TEST_F(responses, a_request_is_measured_without_reading_the_ring_of_its_service) {
  service.send("SUB get 1\r\n");
  service.on_wire().ring_bytes = 1024;
  serve("get", 2ms);
  pass(1s);
  EXPECT_EQ(service.on_wire().direct_sends, 1U);
  EXPECT_EQ(answered_after(row_of("get"), 2ms), 1U);
}

TEST_F(responses, a_tap_plain_messages_and_streams_make_no_service) {
  client tap = around.connect_quiet();
  tap.send("SUB > 1\r\n");
  service.send("SUB news q 1\r\nSUB jobs q 2\r\nSUB $SRV.> 3\r\nSUB work 4\r\nSUB * 5\r\n");
  caller.send("PUB news 0\r\n\r\nPUB jobs $JS.ACK.s.c.1.1.1.1.0 0\r\n\r\n");
  answer("$JS.ACK.s.c.1.1.1.1.0");
  serve("$SRV.STATS", 1ms);
  serve("work", 1ms);
  pass(10s);
  EXPECT_EQ(answered(row_of("work")), 1U);
  EXPECT_EQ(rows.size(), 1U) << "the client's own tap has not answered either";
}

TEST_F(responses, an_instance_that_stops_answering_has_waiting_and_then_unanswered_requests) {
  service.send("SUB work q 1\r\n");
  serve("work", 1ms);
  for (int i = 0; i < 6; ++i) request("work");
  pass(3s);
  EXPECT_GT(row_of("work").waiting_ns, 2'000'000'000U);
  EXPECT_EQ(row_of("work").unanswered, 0U);
  pass(3s);
  EXPECT_EQ(row_of("work").unanswered_in_a_row, 6U);
  serve("work", 1ms);
  pass(31s);
  const response_row later = row_of("work");
  EXPECT_EQ(later.unanswered, 6U);
  EXPECT_EQ(later.unanswered_in_a_row + later.waiting_ns + later.recent.unanswered, 0U);
  EXPECT_EQ(later.recent.requests + answered(later), 0U);
}

TEST_F(responses, a_queue_member_that_has_never_answered_is_shown_as_such) {
  service.send("SUB work q 1\r\n");
  for (int i = 0; i < 10; ++i) request("work");
  pass(7s);
  EXPECT_EQ(row_of("work").has_answered, 0U);
  EXPECT_EQ(row_of("work").unanswered, 10U);
}

TEST_F(responses, a_service_that_always_takes_long_has_no_unanswered_requests) {
  service.send("SUB report 1\r\n");
  for (int i = 0; i < 3; ++i) serve("report", 20s);
  pass(1s);
  EXPECT_EQ(row_of("report").unanswered, 0U);
  EXPECT_GE(answered_after(row_of("report"), 20s), 1U);
}

TEST_F(responses, a_caller_may_use_one_reply_subject_for_all_its_requests) {
  service.send("SUB work 1\r\n");
  for (int i = 0; i < 3; ++i) {
    caller.send("PUB work inbox 0\r\n\r\nPUB work inbox 0\r\n\r\nPUB work inbox 0\r\n\r\n");
    pass(500ms);
    service.send("PUB inbox 0\r\n\r\nPUB inbox 0\r\n\r\nPUB inbox 0\r\n\r\n");
  }
  pass(7s);
  EXPECT_EQ(row_of("work").requests, 9U);
  EXPECT_EQ(answered(row_of("work")), 9U);
  EXPECT_EQ(row_of("work").unanswered, 0U);
}

TEST_F(responses, few_samples_estimate_a_busy_service_that_ignores_every_fourth_request) {
  service.send("SUB work 1\r\nSUB rare 2\r\n");
  constexpr int bursts = 80, burst = 100;
  for (int i = 0; i < bursts; ++i) {
    std::string asked = i % 20 == 0 ? "PUB rare once 0\r\n\r\n" : "";
    std::string answers = "PUB once 0\r\n\r\n";
    for (int k = 0; k < burst; ++k) {
      const std::string reply = "_INBOX.caller." + std::to_string(++requests);
      asked += "PUB work " + reply + " 0\r\n\r\n";
      if (k % 4 != 3) answers += "PUB " + reply + " 0\r\n\r\n";
    }
    caller.send(asked);
    pass(250ms);
    service.send(answers);
  }
  pass(7s);
  const response_row busy = row_of("work");
  EXPECT_EQ(busy.requests, requests);
  EXPECT_NEAR(static_cast<double>(busy.unanswered), bursts * burst / 4.0, bursts * burst / 10.0);
  EXPECT_LT(busy.recent.samples, 400U);
  EXPECT_EQ(answered_after(busy, 250ms), answered(busy));
  EXPECT_EQ(answered(row_of("rare")), 4U) << "it never ends a batch";
}

TEST_F(responses, a_row_ends_with_its_subscription_or_its_client) {
  service.send("SUB a q 1\r\nSUB b q 2\r\n");
  const std::string open = request("a");
  request("b");
  pass(1s);
  ASSERT_NE(row_of("a").cid, 0U);
  service.send("UNSUB 1\r\n");
  answer(open);
  pass(1s);
  EXPECT_EQ(row_of("a").cid, 0U);
  ASSERT_NE(row_of("b").cid, 0U);
  service.on_wire().reset();
  pass(7s);
  EXPECT_EQ(row_of("b").cid, 0U);
}

TEST_F(responses, the_table_is_bounded_and_a_queue_member_displaces_another_subscriber) {
  constexpr std::size_t many = protocol::plane::response_rows + 100;
  for (std::size_t i = 0; i < many; ++i) {
    const std::string subject = "device." + std::to_string(i);
    service.send(std::format("SUB {0} {0}\r\n", subject));
    serve(subject, 2ms);
  }
  EXPECT_EQ(around.broker_->response_places(), protocol::plane::response_rows);
  EXPECT_EQ(around.counts().responders_not_measured.value(), 100U);
  service.send("SUB work q 1\r\n");
  serve("work", 2ms);
  pass(1s);
  EXPECT_EQ(answered(row_of("work")), 1U);
}

}  // namespace
}  // namespace wirebird::broker
