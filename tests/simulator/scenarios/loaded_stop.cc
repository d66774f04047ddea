#include "tests/simulator/scenarios/loaded_stop.hh"

#include "dataplane/broker/broker.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

namespace wirebird::simulator {

namespace {

constexpr duration reconnect_time = 20ms;

/// Each member serves one request at a time, and moves to the node that stays when it is closed.
/// It then drops the requests that it can no longer answer, but keeps jobs that need no answer.
class loaded_stop {
 public:
  loaded_stop(std::uint64_t seed, const group_shape& shape)
      : shape_(shape),
        sim_(seed, {{.workers = shape.workers}}),
        arrivals_(seed),
        answer_counts_(~seed) {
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
      if (request.responses == answers_.at(&request)) add_outcome(request, sim_.now());
    };
    send_requests();
    sim_.script.every(10ms, [this] { return follow_closes(); });
    sim_.run(1s);
  }

  stop_result with_lame_duck_mode() {
    sim_[0].enter_lame_duck(shape_.grace_period, shape_.lame_duck_duration - shape_.grace_period);
    return finish(
        sim_.run_until([this] { return !sim_[0].is_running(); }, shape_.lame_duck_duration));
  }

  stop_result as_nats_server() {
    const instant begin = sim_.now();
    const duration gap_max = std::min<duration>(
        1s, (shape_.lame_duck_duration - shape_.grace_period) / shape_.on_stopping_node);
    sim_.run(shape_.grace_period);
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
    member.on_message = [this, &member](const delivery& job) {
      instant& free_at = free_at_[&member];
      free_at = std::max(free_at, sim_.now()) + shape_.service_time;
      if (&member.home == &sim_[0] && free_at - sim_.now() > shape_.grace_period)
        slower_than_grace_.insert(&job.what);
      const unsigned answers = answers_.at(&job.what);
      if (answers == 0) return add_outcome(job.what, free_at);
      const auto answer = [&member, &request = job.what, reply = std::string(job.reply)] {
        if (member.is_open()) member.respond(request, reply);
      };
      for (unsigned i = 1; i < answers; ++i) answer();
      sim_.responses.after(free_at - sim_.now(), answer);
    };
    return member;
  }

  void add_outcome(const message& job, instant end) {
    if (job.inbox != nullptr) requester_.unsubscribe(*job.inbox);
    ++finished_;
    slower_than_grace_.erase(&job);
    if (end - job.sent.time <= shape_.timeout) ++in_time_;
  }

  unsigned draw_answer_count() {
    switch (shape_.answers) {
      case answer_style::one: return 1;
      case answer_style::two: return 2;
      case answer_style::one_to_four: return 1 + static_cast<unsigned>(answer_counts_.below(4));
      case answer_style::most: return answer_counts_.chance(1, 50) ? 0 : 1;
      default: return 0;
    }
  }

  /// The requests arrive as a Poisson process.
  void send_requests() {
    if (!is_sending_) return;
    const bool is_plain = shape_.answers == answer_style::no_reply_subject;
    const message& job = is_plain ? requester_.publish("work") : requester_.request("work");
    answers_[&job] = draw_answer_count();
    const double uniform = static_cast<double>(arrivals_.below(1'000'000) + 1) / 1e6;
    const auto gap =
        -std::log(uniform) * shape_.service_time * 100 / shape_.members / shape_.load_percent;
    sim_.script.after(std::chrono::duration_cast<duration>(gap), [this] { send_requests(); });
  }

  bool follow_closes() {
    std::erase_if(leaving_, [this](const client* one) {
      if (one->is_open()) return false;
      sim_.script.after(reconnect_time, [this, one] {
        const client& moved = add_member(staying_, 0);
        if (shape_.answers <= answer_style::none) free_at_[&moved] = free_at_[one];
      });
      return true;
    });
    return !leaving_.empty();
  }

  stop_result finish(duration length) {
    sim_.run(std::max(shape_.timeout + reconnect_time, shape_.load_time_min - length));
    is_sending_ = false;
    instant last_answer = sim_.now();
    for (const auto& [member, free_at] : free_at_) last_answer = std::max(last_answer, free_at);
    sim_.run(last_answer - sim_.now() + shape_.timeout);
    const std::size_t sent = answers_.size();
    return {sent, sent - in_time_, sent - finished_, length, length, slower_than_grace_.size()};
  }

  group_shape shape_;
  simulation sim_;
  random arrivals_, answer_counts_;
  std::size_t staying_ = add_other_nodes();
  nats_client& requester_ = sim_.connect(staying_);
  std::vector<nats_client*> leaving_;
  std::map<const message*, unsigned> answers_;  ///< how many each job gets
  std::map<const client*, instant> free_at_;
  std::set<const message*> slower_than_grace_;  ///< and not finished
  std::size_t finished_ = 0, in_time_ = 0;
  bool is_sending_ = true;
};

}  // namespace

stop_result sum_of_stops(const group_shape& shape, unsigned runs, stop_schedule schedule) {
  stop_result sum;
  const std::uint64_t first = support::seeds_up_to(1).first;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    loaded_stop run(seed, shape);
    const stop_result one =
        schedule == stop_schedule::wirebird ? run.with_lame_duck_mode() : run.as_nats_server();
    sum = {sum.requests + one.requests,
           sum.missed + one.missed,
           sum.lost + one.lost,
           sum.length + one.length,
           std::max(sum.longest, one.longest),
           sum.lost_after_grace + one.lost_after_grace};
  }
  return sum;
}

}  // namespace wirebird::simulator
