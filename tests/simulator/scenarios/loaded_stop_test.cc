// A node stops under a loaded queue group. The reference is the same run with what nats-server
// does: it closes the members in a random order, whatever they are doing.
#include "dataplane/broker/broker.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <iostream>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr duration service_time = 100ms;
constexpr duration request_timeout = 2s;
constexpr duration grace_period = 10s;

struct group_shape {
  unsigned members = 0;
  unsigned on_stopping_node = 0;
  unsigned load_percent = 0;
  unsigned workers = 1;
  unsigned answers = 1;  ///< to each request; only the last one takes time
  duration reconnect_time = 20ms;
  duration lame_duck_duration = 2min;
  unsigned leaf_nodes = 0;  ///< of the stopping node; they have all its members
};

struct stop_result {
  std::size_t requests = 0;
  std::size_t missed = 0;  ///< the timeout
  std::size_t lost = 0;
  duration length{};
  duration longest{};  ///< of several runs
};

/// Each member serves one request at a time, and moves to the node that stays when it is closed.
class loaded_stop {
 public:
  loaded_stop(std::uint64_t seed, const group_shape& shape)
      : shape_(shape), sim_(seed, {{.workers = shape.workers}}), arrivals_(seed) {
    for (unsigned i = 0; i < shape.members; ++i) {
      if (i >= shape.on_stopping_node)
        add_member(sim_.nodes.size() - 1, 0);
      else if (shape.leaf_nodes > 0)
        add_member(1 + i % shape.leaf_nodes, 0);
      else
        leaving_.push_back(&add_member(0, i % shape.workers));
    }
    sim_.settle();
    requester_.on_message = [this](const delivery& answer) {
      const message& request = *answer.what.response_to;
      if (request.responses < shape_.answers) return;
      requester_.unsubscribe(answer.to);
      ++answered_;
      if (sim_.now() - request.sent.time <= request_timeout) ++in_time_;
    };
    send_requests();
    sim_.script.every(10ms, [this] { return follow_closes(); });
    sim_.run(1s);
  }

  stop_result with_lame_duck_mode() {
    sim_[0].enter_lame_duck(grace_period, shape_.lame_duck_duration - grace_period);
    return finish(
        sim_.run_until([this] { return !sim_[0].is_running(); }, shape_.lame_duck_duration));
  }

  stop_result as_nats_server() {
    const instant begin = sim_.now();
    const duration gap_max = std::min<duration>(
        1s, (shape_.lame_duck_duration - grace_period) / shape_.on_stopping_node);
    sim_.run(grace_period);
    if (shape_.leaf_nodes > 0) sim_[0].stop();
    for (std::vector<nats_client*> left = leaving_; !left.empty();) {
      std::swap(left[sim_.choices().below(left.size())], left.back());
      left.back()->close();
      left.pop_back();
      // The mean of its random gaps.
      if (!left.empty()) sim_.run(gap_max * 5 / 8);
    }
    return finish(sim_.now() - begin);
  }

 private:
  /// returns: the number of the node that stays. The leaving leaf nodes connect before it exists.
  std::size_t add_other_nodes() {
    const auto add_leaf = [this] {
      sim_.add_node({.cluster = static_cast<unsigned>(sim_.nodes.size()), .hub = 0});
      sim_.settle();
    };
    for (unsigned i = 0; i < shape_.leaf_nodes; ++i) add_leaf();
    const auto& staying = sim_.add_node({}).machine().cores.front().self.broker;
    // Members in the cluster would get all requests, so the others are behind a leaf node too.
    while (shape_.leaf_nodes > 0 && staying.leaf_places() == 0) add_leaf();
    return 1 + shape_.leaf_nodes;
  }

  nats_client& add_member(std::size_t at, unsigned worker) {
    nats_client& member = sim_.connect(at, {.worker = worker});
    member.subscribe("work", "workers");
    member.on_message = [this, &member, free_at = instant()](const delivery& job) mutable {
      const auto answer = [&member, &request = job.what, reply = std::string(job.reply)] {
        if (member.is_open()) member.respond(request, reply);
      };
      for (unsigned i = 1; i < shape_.answers; ++i) answer();
      free_at = std::max(free_at, sim_.now()) + service_time;
      sim_.responses.after(free_at - sim_.now(), answer);
    };
    return member;
  }

  /// The requests arrive as a Poisson process.
  void send_requests() {
    if (!is_sending_) return;
    requester_.request("work");
    ++requests_;
    const double uniform = static_cast<double>(arrivals_.below(1'000'000) + 1) / 1e6;
    const auto gap = -std::log(uniform) * service_time * 100 / shape_.members / shape_.load_percent;
    sim_.script.after(std::chrono::duration_cast<duration>(gap), [this] { send_requests(); });
  }

  bool follow_closes() {
    const auto moved = std::erase_if(leaving_, [](const client* one) { return !one->is_open(); });
    for (std::size_t i = 0; i < moved; ++i)
      sim_.script.after(shape_.reconnect_time, [this] { add_member(staying_, 0); });
    return !leaving_.empty();
  }

  stop_result finish(duration length) {
    sim_.run(request_timeout + shape_.reconnect_time);
    is_sending_ = false;
    sim_.run(10s);
    return {requests_, requests_ - in_time_, requests_ - answered_, length, length};
  }

  group_shape shape_;
  simulation sim_;
  random arrivals_;
  std::size_t staying_ = add_other_nodes();
  nats_client& requester_ = sim_.connect(staying_);
  std::vector<nats_client*> leaving_;
  std::size_t requests_ = 0, answered_ = 0, in_time_ = 0;
  bool is_sending_ = true;
};

stop_result sum_of_runs(const group_shape& shape, unsigned runs,
                        stop_result (loaded_stop::*stop)()) {
  stop_result sum;
  const std::uint64_t first = support::seeds_up_to(1).first;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    const stop_result one = (loaded_stop(seed, shape).*stop)();
    sum = {sum.requests + one.requests, sum.missed + one.missed, sum.lost + one.lost,
           sum.length + one.length, std::max(sum.longest, one.longest)};
  }
  return sum;
}

void compare_with_nats_server(const group_shape& shape) {
  // A member is trusted one grace period after its first request, which is late by chance at a low
  // load. Single stops of a small group then exceed the limit below, and only their mean keeps it.
  const unsigned small_group_runs = shape.load_percent <= 10 ? 16 : 2;
  const unsigned runs = shape.members <= 8 ? small_group_runs : 1;
  const stop_result ours = sum_of_runs(shape, runs, &loaded_stop::with_lame_duck_mode);
  const stop_result theirs = sum_of_runs(shape, runs, &loaded_stop::as_nats_server);
  std::cout << shape.on_stopping_node << " of " << shape.members << " members at "
            << shape.load_percent << " % on " << shape.workers << " workers: " << ours.missed
            << " of " << ours.requests << " requests missed (reference: " << theirs.missed << " of "
            << theirs.requests << "), " << ours.length / 1ms / runs << " ms on average and "
            << ours.longest / 1ms << " ms at most (reference: " << theirs.length / 1ms / runs
            << " ms)\n";
  EXPECT_EQ(ours.lost, 0U);
  // A member's queue exceeds the timeout by chance, too, and then delays a series of requests.
  EXPECT_LE(ours.missed, theirs.missed + ours.requests / 100);
  if (shape.answers > 1) {
    // Each member needs a grace period, and the first one uses that of the server.
    EXPECT_LE(ours.longest, grace_period * shape.on_stopping_node + 3s);
  } else if (shape.leaf_nodes > 0) {
    EXPECT_LE(ours.longest, grace_period + 1s * shape.leaf_nodes);
  } else {
    EXPECT_LE(ours.length, theirs.length * 5 / 4);
  }
}

TEST(loaded_stop, small_groups_keep_their_capacity) {
  compare_with_nats_server({2, 1, 70});
  compare_with_nats_server({8, 4, 70, 4});
  compare_with_nats_server({8, 7, 10, 2});
}

TEST(loaded_stop, a_large_group_leaves_within_a_short_duration) {
  compare_with_nats_server({.members = 30,
                            .on_stopping_node = 27,
                            .load_percent = 50,
                            .workers = 3,
                            .lame_duck_duration = 30s});
}

TEST(loaded_stop, members_with_two_answers_go_on_standby_one_at_a_time) {
  compare_with_nats_server(
      {.members = 8, .on_stopping_node = 4, .load_percent = 60, .workers = 4, .answers = 2});
}

TEST(loaded_stop, leaf_nodes_leave_one_after_the_other) {
  for (const unsigned leaves : {1U, 6U})
    compare_with_nats_server({.members = 8,
                              .on_stopping_node = leaves == 1 ? 4 : leaves,
                              .load_percent = 70,
                              .workers = 3,
                              .leaf_nodes = leaves});
}

// WIREBIRD_SOAK adds the large groups and the highest load.
TEST(loaded_stop, all_sizes_and_loads) {
  if (std::getenv("WIREBIRD_SOAK") == nullptr) return compare_with_nats_server({30, 15, 10, 4});
  for (const unsigned members : {2U, 8U, 30U, 100U})
    for (const unsigned load : {10U, 80U})
      for (const unsigned leaving : {members / 2, members - (members + 9) / 10})
        compare_with_nats_server({members, leaving, load, 4});
}

}  // namespace

}  // namespace wirebird::simulator
