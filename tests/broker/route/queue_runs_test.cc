// Runs of messages for queue groups, to routes and from them.
#include "tests/broker/route/route_peers.hh"

#include <algorithm>
#include <map>
#include <numeric>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class queue_runs : public route {
 protected:
  using numbers = std::vector<int>;
  static constexpr int first = 100;
  static constexpr int count = 600;

  /// `line`: up to the size. Each payload is the number of its message.
  static std::string numbered(const std::string& line) {
    std::string text;
    for (const int each : all()) text += line + " 3\r\n" + std::to_string(each) + "\r\n";
    return text;
  }
  static numbers all() {
    numbers made(count);
    std::iota(made.begin(), made.end(), first);
    return made;
  }
  /// returns: for each word in the lines of messages, the payloads of those that have it.
  static std::map<std::string, numbers> by_word(const std::string& output) {
    std::map<std::string, numbers> found;
    std::istringstream lines(output);
    for (std::string line, payload; std::getline(lines, line);) {
      if (line.starts_with("RS")) continue;
      std::getline(lines, payload);
      std::istringstream words(line);
      for (std::string word; words >> word;) found[word].push_back(std::stoi(payload));
    }
    return found;
  }
  /// Each share is in order, and together they have each message once.
  static void expect_shares(const std::vector<numbers>& shares) {
    numbers joined;
    for (const numbers& each : shares) {
      EXPECT_TRUE(std::ranges::is_sorted(each));
      joined.insert(joined.end(), each.begin(), each.end());
    }
    std::ranges::sort(joined);
    EXPECT_EQ(joined, all());
  }
};

TEST_F(queue_runs, each_message_draws_its_own_member_of_each_group) {
  client near = join();
  client far = join();
  client writer = around.connect_quiet();
  writer.send("SUB a q here\r\n");
  near.send("RS+ $G a q 1\r\nRS+ $G * q 1\r\nRS+ $G a p 1\r\n");
  far.send("RS+ $G a q 3\r\nRS+ $G a p 1\r\nRS+ $G a\r\n");
  for (const bool asks : {false, true}) {
    auto at_home = by_word(writer.ask(numbered(asks ? "PUB a reply" : "PUB a")));
    auto at_near = by_word(near.take());
    auto at_far = by_word(far.take());
    expect_shares({at_home["here"], at_near["q"], at_far["q"]});
    expect_shares({at_near["p"], at_far["p"]});
    EXPECT_NEAR(static_cast<double>(at_near["q"].size()), count / 3, count / 10);
    EXPECT_NEAR(static_cast<double>(at_far["q"].size()), count / 2, count / 10);
    EXPECT_EQ(at_far[asks ? "reply" : "RMSG"], all());
    EXPECT_EQ(at_near[asks ? "+" : "|"], at_near["RMSG"]) << "it has no plain subscription";
  }
}

TEST_F(queue_runs, only_peer_with_members_gets_all) {
  client peer = join();
  client writer = around.connect_quiet();
  peer.send("RS+ $G a q 2\r\nRS+ $G a p 1\r\n");
  writer.send(numbered("PUB a") + numbered("PUB a r"));
  EXPECT_EQ(peer.take(), numbered("RMSG $G a | p q") + numbered("RMSG $G a + r p q"));
}

TEST_F(queue_runs, long_names_lose_no_message) {
  client near = join();
  client far = join();
  const std::vector<std::string> names{std::string(7000, 'p'), std::string(7000, 'q')};
  for (client* const peer : {&near, &far})
    for (const std::string& name : names) peer->send("RS+ $G a " + name + " 1\r\n");
  around.connect_quiet().send(numbered("PUB a"));
  auto at_near = by_word(near.take());
  auto at_far = by_word(far.take());
  for (const std::string& name : names) expect_shares({at_near[name], at_far[name]});
}

TEST_F(queue_runs, rest_of_a_run_is_passed_on_when_the_members_end_within_it) {
  client near = join();
  client far = join();
  client reader = around.connect_quiet();
  reader.send("SUB a q one\r\nUNSUB one 5\r\nSUB a q two\r\nUNSUB two 70\r\nSUB a plain\r\n");
  far.send("RS+ $G a q 1\r\n");
  near.send(numbered("RMSG $G a + reply q"));
  auto at_home = by_word(reader.take());
  EXPECT_EQ(at_home["plain"], all());
  EXPECT_EQ(at_home["one"].size() + at_home["two"].size(), 75U);
  expect_shares({at_home["one"], at_home["two"], by_word(far.take())["reply"]});
}

}  // namespace
}  // namespace wirebird::broker
