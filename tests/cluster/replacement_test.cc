// Nodes of a live cluster are replaced one by one, through lame duck, while clients go on.
#include "tests/cluster/mesh.hh"
#include "tests/support/reconnecting.hh"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

/// Publishes numbers at a steady pace on a thread of its own until it goes.
class ticker {
 public:
  explicit ticker(const std::string& url) : client_(url), thread_([this] { run(); }) {}
  ~ticker() { stop(); }

  /// returns: how many numbers were published, from 1 on.
  std::uint64_t stop() {
    ends_ = true;
    if (thread_.joinable()) thread_.join();
    client_.flush();
    return last_;
  }

 private:
  void run() {
    while (!ends_) {
      client_.publish("tick", std::to_string(last_ + 1));
      ++last_;
      ::poll(nullptr, 0, 2);
    }
  }

  nats_client client_;
  std::atomic<std::uint64_t> last_{0};
  std::atomic<bool> ends_{false};
  std::thread thread_;
};

/// Asks the service again and again on a thread of its own. It never repeats a request.
class requester {
 public:
  requester(const std::string& url, milliseconds limit)
      : client_(url), limit_(limit), thread_([this] { run(); }) {}
  ~requester() { stop(); }

  void stop() {
    ends_ = true;
    if (thread_.joinable()) thread_.join();
  }
  [[nodiscard]] int answered() const { return answered_; }
  [[nodiscard]] int lost() const { return lost_; }

 private:
  void run() {
    while (!ends_) {
      natsStatus status = NATS_OK;
      const bool is_answered = client_.request("svc", "?", status, limit_) != nullptr;
      ++(is_answered ? answered_ : lost_);
      ::poll(nullptr, 0, 5);
    }
  }

  nats_client client_;
  milliseconds limit_;
  std::atomic<int> answered_{0};
  std::atomic<int> lost_{0};
  std::atomic<bool> ends_{false};
  std::thread thread_;
};

/// A client that reads the numbers and answers requests, whatever its node does.
class worker_client {
 public:
  explicit worker_client(const std::string& url)
      : client_(url, reconnecting(news_)),
        ticks_(client_, "tick", [this](natsMsg* message) { on_tick(message); }),
        requests_(
            client_, "svc",
            [this](natsMsg* request) {
              static_cast<void>(natsConnection_PublishString(client_.handle(),
                                                             natsMsg_GetReply(request), "done"));
            },
            "q") {}

  [[nodiscard]] std::uint64_t last() const { return last_; }
  [[nodiscard]] std::uint64_t missing() const { return missing_; }
  [[nodiscard]] std::uint64_t repeated() const { return repeated_; }

  /// Each number follows the one before, except where the client has changed its node. There some
  /// are missing; or the route to the new node is late, and brings some that the old one had.
  void judge() const {
    EXPECT_LE(jumps_, news_.reconnected)
        << "without a close: " << missing_ << " numbers missing, " << repeated_ << " twice";
  }

 private:
  void on_tick(natsMsg* message) {
    const std::uint64_t number = std::stoull(std::string(data_of(message)));
    const std::uint64_t before = std::exchange(previous_, number);
    if (before != 0 && number != before + 1) ++jumps_;
    if (number <= last_) {
      ++repeated_;
      return;
    }
    if (last_ != 0) missing_ += number - last_ - 1;
    last_ = number;
  }

  connection_news& news_ = new_connection_news();
  std::atomic<std::uint64_t> last_{0};
  std::atomic<std::uint64_t> missing_{0};
  std::atomic<std::uint64_t> repeated_{0};
  std::atomic<int> jumps_{0};
  std::uint64_t previous_ = 0;  ///< of the subscription's thread
  nats_client client_;
  subscription ticks_;
  subscription requests_;
};

class replacement : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    for (const transport each : {transport::oracle, GetParam()})
      if (const auto why = why_not(each)) GTEST_SKIP() << "important: " << *why;
    // The publisher stays on the first node, so that all that is missing is missing at a reader.
    const std::vector<std::string> releases = peer_binaries();
    for (std::size_t i = 0; i < 4; ++i)
      nodes_.add(transport::oracle, releases[i % releases.size()], lame_duck);
    nodes_.settle();
  }

  /// Ends a node, through lame duck or at once, and starts another server in its place.
  void replace(std::size_t index, transport by, bool warns) {
    if (warns) {
      nodes_[index].command("ldm");
      require_eventually(
          "the lame duck's end", [&] { return !nodes_[index].child().is_running(); }, seconds(90));
      nodes_[index].wait();
    } else {
      nodes_[index].stop(SIGINT);
    }
    nodes_[index].replace_by(by);
    nodes_[index].start();
    nodes_.settle();
  }

  static constexpr const char* lame_duck =
      "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"1s\"\n";
  mesh nodes_;
};

class replacement_of_all : public replacement {
 protected:
  /// Replaces all nodes but the first while clients of theirs read the numbers and answer requests.
  /// Only Wirebird is judged. A busy nats-server 2.9.10 may forget what a node wants that stopped
  /// at once and came back, and the publisher's node is one: after such a stop that is counted
  /// only. returns: how many deliveries are missing.
  std::uint64_t replace_all(transport by, std::size_t readers, bool warns) {
    std::vector<std::unique_ptr<worker_client>> clients;
    for (std::size_t i = 0; i < readers; ++i)
      clients.push_back(std::make_unique<worker_client>(nodes_.url_of(1 + i % 3)));
    nodes_.settle();
    ticker publisher(nodes_.url_of(0));
    // Only a Wirebird in lame duck mode promises an answer to each request.
    const bool is_lossless = warns && are_nodes_ours_;
    const worker_client staying(nodes_.url_of(0));
    requester asks(nodes_.url_of(0), is_lossless ? patience : milliseconds(500));
    for (std::size_t i = 1; i < nodes_.size(); ++i) replace(i, by, warns);
    are_nodes_ours_ = by != transport::oracle;
    const int answered = asks.answered();
    EXPECT_TRUE(eventually([&] { return asks.answered() > answered; }));
    asks.stop();
    const bool is_judged = by != transport::oracle;
    EXPECT_TRUE(asks.lost() == 0 || !is_lossless) << asks.lost() << " requests";
    const std::uint64_t last = publisher.stop();
    // What is not judged is waited for only as long as messages may still be under way.
    const bool is_complete = eventually(
        [&] {
          return std::ranges::all_of(clients,
                                     [&](const auto& each) { return each->last() == last; });
        },
        warns ? patience : seconds(2));
    EXPECT_TRUE(is_complete || !warns || !is_judged) << "readers hear nothing more";
    std::uint64_t missing = 0;
    std::uint64_t twice = 0;
    for (const auto& each : clients) {
      if (is_judged) each->judge();
      missing += each->missing() + (last - each->last());
      twice += each->repeated();
    }
    std::cout << "by " << name_of({by, 0}) << ": " << missing << " of " << last * readers
              << " deliveries missing, " << twice << " from two nodes, " << asks.lost() << " of "
              << asks.lost() + asks.answered() << " requests unanswered\n";
    return missing;
  }

 private:
  bool are_nodes_ours_ = false;
};

// What is missing was published between a client's last read and its new SUB. As a number it says
// how fast the clients came back, so only a quiet machine compares it with that of nats-servers.
// Those close the clients of a lame duck one by one, up to a second apart, so CI has few clients.
TEST_P(replacement_of_all, clients_go_on_while_lame_ducks_are_replaced) {
  const std::size_t readers = is_soak() ? 50 : 6;
  const std::uint64_t usual = is_soak() ? replace_all(transport::oracle, readers, true) : 0;
  const std::uint64_t missing = replace_all(GetParam(), readers, true);
  const std::uint64_t missing_back = replace_all(transport::oracle, readers, true);
  if (!is_soak()) return;
  EXPECT_LE(std::max(missing, missing_back), 2 * usual);
}

TEST_P(replacement_of_all, fifty_clients_go_on_while_nodes_stop_at_once) {
  constexpr std::size_t readers = 50;
  const std::uint64_t usual = is_soak() ? replace_all(transport::oracle, readers, false) : 0;
  const std::uint64_t missing = replace_all(GetParam(), readers, false);
  if (!is_soak()) return;
  const std::uint64_t missing_back = replace_all(transport::oracle, readers, false);
  EXPECT_LE(std::max(missing, missing_back), 2 * usual);
}

TEST_P(replacement, client_that_moves_before_the_close_loses_nothing) {
  nodes_[1].stop(SIGINT);
  nodes_[1].replace_by(GetParam());
  nodes_[1].start();
  nodes_.settle();
  connection_news& news = new_connection_news();
  std::set<std::uint64_t> numbers;
  std::mutex mutex;
  const auto note = [&](natsMsg* message) {
    const std::lock_guard lock(mutex);
    numbers.insert(std::stoull(std::string(data_of(message))));
  };
  auto old_client = std::make_unique<nats_client>(nodes_.url_of(1), reconnecting(news));
  auto old_ticks = std::make_unique<subscription>(*old_client, "tick", note);
  nodes_.settle();
  ticker publisher(nodes_.url_of(0));
  nodes_[1].command("ldm");
  require_eventually("the lame duck's INFO", [&] { return news.lame_duck == 1; });
  nats_client new_client(nodes_.url_of(2));
  const subscription new_ticks(new_client, "tick", note);
  require_eventually("the close", [&] { return news.disconnected > 0; });
  const std::uint64_t last = publisher.stop();
  const auto count = [&] {
    const std::lock_guard lock(mutex);
    return numbers.size();
  };
  EXPECT_TRUE(eventually([&] { return count() == last; })) << count() << " of " << last;
  old_ticks.reset();
  old_client.reset();
}

INSTANTIATE_TEST_SUITE_P(by, replacement, testing::Values(transport::kernel, transport::oracle),
                         name_of);
INSTANTIATE_TEST_SUITE_P(by, replacement_of_all, testing::Values(transport::kernel), name_of);

}  // namespace
}  // namespace wirebird::cluster_tests
