#include "control/daemon/system/engine_requests.hh"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

class requests_to_the_engine : public testing::Test {
 protected:
  static constexpr std::size_t places = engine_requests::passed_max;
  static constexpr std::chrono::seconds no_timeout{3600};

  requests_to_the_engine() { engine_.id = "E1"; }
  void ask(std::size_t count, std::chrono::seconds timeout) {
    for (std::size_t i = 0; i < count; ++i)
      requests_.ask(std::make_shared<engine_query>(engine_query{"JSZ", "", timeout}),
                    [this] { ++finished_; });
  }
  void let_time_out(std::size_t count) {
    const std::size_t wanted = finished_ + count;
    ask(count, {});
    while (finished_ < wanted) loop_.run_one();
    loop_.restart();
  }
  void answer(std::size_t index) {
    const std::string inbox = inboxes_.at(index);
    broker_client::message response{};
    response.subject = inbox;
    response.body = "{}";
    EXPECT_TRUE(requests_.on_message(response));
  }

  boost::asio::io_context loop_;
  protocol::plane::engine_settings engine_{};
  std::vector<std::string> inboxes_;  ///< of the requests that the engine has got
  std::size_t finished_ = 0;
  engine_requests requests_{loop_, "N1", [this] { return engine_; },
                            [this](std::string_view, std::string_view, std::string_view inbox) {
                              inboxes_.emplace_back(inbox);
                              return true;
                            }};
};

TEST_F(requests_to_the_engine, wait_for_a_place_and_are_all_answered) {
  ask(3 * places, no_timeout);
  EXPECT_EQ(inboxes_.size(), places);
  answer(places - 1);
  EXPECT_EQ(inboxes_.size(), places + 1);
  for (std::size_t i = 0; i < 3 * places; ++i) answer(i);
  EXPECT_EQ(finished_, 3 * places);
}

TEST_F(requests_to_the_engine, that_time_out_while_they_wait_are_never_passed) {
  let_time_out(3 * places);
  const std::size_t passed = inboxes_.size();
  EXPECT_LT(passed, 2 * places) << "a slow machine may add probes";
  for (std::size_t i = 0; i < passed; ++i) answer(i);
  EXPECT_EQ(inboxes_.size(), passed);
}

TEST_F(requests_to_the_engine, that_were_lost_free_their_places_after_a_probe) {
  let_time_out(places);
  ask(places, no_timeout);
  EXPECT_EQ(inboxes_.size(), places);
  while (inboxes_.size() == places) loop_.run_one();
  answer(places);
  EXPECT_EQ(inboxes_.size(), 2 * places + 1);
}

TEST_F(requests_to_the_engine, occupy_no_place_of_the_next_engine) {
  let_time_out(places);
  engine_.id = "E2";
  ask(1, no_timeout);
  EXPECT_EQ(inboxes_.size(), places + 1);
}

}  // namespace
}  // namespace wirebird::control
