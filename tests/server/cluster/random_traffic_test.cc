// Seeded traffic between nodes, beside delays, stalls, lost connections and restarts.
#include "tests/server/cluster/simulated_cluster.hh"
#include "tests/support/seeds.hh"

#include <set>

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

using namespace std::chrono_literals;

/// One set of clients. Each bulk client floods the next one, which reads slowly on another node, so
/// their waits form a cycle. Requesters subscribe to a new inbox right before each request.
class traffic_round {
 public:
  traffic_round(simulated_cluster& cluster, int number)
      : cluster_(cluster), prefix_("r" + std::to_string(number) + ".") {
    const std::size_t nodes = cluster.nodes.size();
    for (std::size_t i = 0; i < nodes; ++i) {
      cluster_client& one = add(i, "SUB " + prefix_ + "bulk." + std::to_string(i) + " 1\r\n");
      one.bytes_per_second = 1'000'000 + cluster.choices.below(2'000'000);
      bulk_.push_back(&one);
      add(i, "SUB " + prefix_ + "all 1\r\n");
      cluster_client& member = add(i, "SUB " + prefix_ + "work q 1\r\n");
      member.on_message = [&member](std::string_view reply, std::string_view body, instant now) {
        member.publish(std::string(reply), std::string(body), now);
      };
    }
    for (std::size_t i = 0; i < 3 * nodes; ++i) {
      requesters_.push_back(&add(i % nodes, ""));
      requesters_.back()->on_message = [this](std::string_view, std::string_view body, instant) {
        EXPECT_EQ(open_requests_.erase(std::string(body)), 1U) << "a second response to " << body;
      };
    }
  }
  ~traffic_round() { cluster_.disconnect_all(); }
  traffic_round(const traffic_round&) = delete;
  traffic_round& operator=(const traffic_round&) = delete;

  void act() {
    random& choices = cluster_.choices;
    const instant now = cluster_.now();
    const std::size_t asker = choices.below(requesters_.size());
    const std::string number = std::to_string(++messages_);
    requesters_[asker]->say(
        "SUB " + prefix_ + number + " " + number + "\r\nUNSUB " + number + " 2\r\n", now);
    requesters_[asker]->publish(prefix_ + "work " + prefix_ + number, number, now);
    open_requests_.insert(number);

    for (std::size_t i = 0; i < requesters_.size(); ++i)
      requesters_[i]->publish(prefix_ + "all", body_of(i, 0), now);
    expected_ += requesters_.size() * bulk_.size();

    const std::size_t from = choices.below(bulk_.size());
    for (int i = 0; i < 8; ++i, ++expected_)
      bulk_[from]->publish(prefix_ + "bulk." + std::to_string((from + 1) % bulk_.size()),
                           body_of(from, choices.below(8000)), now);

    simulated_node& node = *cluster_.nodes[choices.below(cluster_.nodes.size())];
    if (choices.chance(1, 6))
      node.stalled_until[choices.below(node.workers.size())] =
          now + std::chrono::milliseconds(choices.below(choices.chance(1, 20) ? 200 : 20));
  }

  [[nodiscard]] std::size_t missing_messages() const { return expected_ - received_; }
  [[nodiscard]] std::size_t missing_responses() const { return open_requests_.size(); }
  /// Whether the servers have read all that was published, except on the given node.
  [[nodiscard]] bool has_sent_all(std::size_t except) const {
    for (std::size_t i = 0; i < bulk_.size(); ++i)
      if (i != except && bulk_[i]->backlog() > 0) return false;
    return true;
  }

 private:
  std::string body_of(std::size_t publisher, std::size_t padding) {
    return static_cast<char>('a' + publisher) + std::to_string(++messages_) +
           std::string(padding, ' ');
  }
  cluster_client& add(std::size_t node, const std::string& subscriptions) {
    cluster_client& made = cluster_.connect(node, subscriptions);
    made.on_message = [this, newest = std::map<char, std::uint64_t>()](
                          std::string_view, std::string_view body, instant) mutable {
      const std::uint64_t number = std::stoull(std::string(body.substr(1, 10)));
      EXPECT_LT(std::exchange(newest[body.front()], number), number) << "reordered or duplicated";
      ++received_;
    };
    return made;
  }

  simulated_cluster& cluster_;
  std::string prefix_;
  std::vector<cluster_client*> bulk_;
  std::vector<cluster_client*> requesters_;
  std::set<std::string> open_requests_;
  std::uint64_t messages_ = 0;
  std::size_t expected_ = 0;
  std::size_t received_ = 0;
};

void play_traffic(simulated_cluster& cluster, traffic_round& traffic, int acts) {
  sim::faults wire;
  wire.delay = std::chrono::microseconds(50 + cluster.choices.below(1000));
  wire.in_flight_max = 20'000;
  if (cluster.choices.chance(1, 2)) wire.loss = wire.duplication = wire.reordering = 3;
  cluster.hub.set_faults(wire);
  for (int i = 0; i < acts; ++i) {
    traffic.act();
    cluster.play(std::chrono::microseconds(cluster.choices.below(3000)));
  }
  cluster.hub.set_faults({});
}

/// Nothing may be lost. Missing data connections open while the traffic runs.
void play_healthy_round(simulated_cluster& cluster, int number) {
  ASSERT_TRUE(cluster.play_until([&] { return cluster.has_all_routes(); }));
  cluster.control_stalled_until = cluster.now() + 530ms;
  traffic_round traffic(cluster, number);
  cluster.play(500ms);
  play_traffic(cluster, traffic, 250);
  EXPECT_TRUE(cluster.play_until([&] {
    return traffic.missing_messages() + traffic.missing_responses() == 0;
  })) << traffic.missing_messages()
      << " messages and " << traffic.missing_responses() << " responses are missing";
  EXPECT_TRUE(cluster.play_until([&] { return cluster.has_all_connections(); }));
}

/// Messages may be lost, but none is reordered or duplicated, and no publisher stays blocked.
void play_broken_round(simulated_cluster& cluster, int number, std::uint64_t fault) {
  traffic_round traffic(cluster, number);
  cluster.play(100ms);
  play_traffic(cluster, traffic, 150);
  std::size_t restarted = cluster.nodes.size();
  if (fault == 0) {
    ASSERT_TRUE(cluster.nodes[cluster.choices.below(restarted - 1)]->reset_any(cluster.choices,
                                                                               cluster.now()));
  } else {
    restarted = cluster.choices.below(restarted);
    cluster.restart(restarted, fault == 1);
  }
  play_traffic(cluster, traffic, 50);
  for (int i = 0; i < 20; ++i, cluster.play(100ms)) traffic.act();
  EXPECT_TRUE(cluster.play_until(
      [&] { return traffic.has_sent_all(restarted) && cluster.has_all_connections(); }));
}

TEST(simulated_nodes, keep_order_and_lose_only_with_a_connection) {
  std::uint64_t waits = 0;
  std::uint64_t on_data_connections = 0;
  const auto [first, last] = support::seeds_up_to(3);
  for (std::uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("WIREBIRD_SEEDS=" + std::to_string(seed));
    const auto workers = [seed](std::uint64_t step) {
      return static_cast<unsigned>(1 + seed / step % 4);
    };
    simulated_cluster cluster(seed, {workers(1), 3, 5 - workers(2)}, seed % 5 == 0 ? 2 : 16);
    play_healthy_round(cluster, 0);
    for (const simulated_node* const node : cluster.nodes) {
      EXPECT_EQ(node->closed_routes, std::vector<std::string>());
      waits += node->count(&broker::counters::route_waits_received);
      for (const broker::route_summary& each : node->connections())
        if (each.flow.route != each.identity.id) on_data_connections += each.traffic.out_msgs;
    }
    play_broken_round(cluster, 1, seed % 3);
    play_healthy_round(cluster, 2);
  }
  // The runs prove something only if these cases occurred.
  EXPECT_GT(waits, 0U);
  EXPECT_GT(on_data_connections, 0U);
}

}  // namespace
}  // namespace wirebird::worker
