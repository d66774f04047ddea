#include "tests/server/cluster/simulated_cluster.hh"

#include "dataplane/worker/poll_loop.hh"

#include <gtest/gtest.h>

namespace wirebird::worker {

using namespace std::chrono_literals;

simulated_cluster::simulated_cluster(std::uint64_t seed, const std::vector<unsigned>& workers,
                                     unsigned connections_max)
    : choices(seed),
      hub(clock_, seed, {}),
      connections_max_(connections_max),
      log_(config::logging{}) {
  for (const unsigned count : workers) nodes.push_back(&start_node(count));
}

simulated_cluster::~simulated_cluster() {
  hub.set_faults({});
  disconnect_all();
  for (simulated_node* const each : std::exchange(nodes, {})) each->workers.shut_down(now());
  play(10min);  // the connections of crashed nodes time out
  for (simulated_node& each : started_) each.end();
}

simulated_node& simulated_cluster::start_node(unsigned workers) {
  simulated_workers::options how;
  how.seed = choices.below(1'000'000);
  how.count = workers;
  how.host = static_cast<std::uint8_t>(100 + started_.size());
  how.lane_bytes = choices.chance(1, 2) ? crossing::mesh::lane_bytes : std::size_t{16} * 1024;
  how.rules.max_pending = std::uint64_t{1} << 20U;
  how.rules.route.login_required = true;
  how.rules.route.connections_max = connections_max_;
  how.rules.route.timeouts.ping_interval = 5s;
  return started_.emplace_back(how, clock_, hub, log_);
}

void simulated_cluster::restart(std::size_t node, bool crashes) {
  simulated_workers& old = nodes[node]->workers;
  if (crashes) old.unplug();
  old.shut_down(now());
  nodes[node] = &start_node(static_cast<unsigned>(old.size()));
}

cluster_client& simulated_cluster::connect(std::size_t node, const std::string& subscriptions) {
  cluster_client& made = clients_.emplace_back();
  stream::connection* const below = machine_.tcp.connect(
      {machine_.address, 0}, {nodes[node]->workers.address(), 4222}, made, now());
  check(below != nullptr, "the machine has room for a connection");
  made.attach(*below);
  made.say("CONNECT {\"verbose\":false}\r\n" + subscriptions, now());
  return made;
}

void simulated_cluster::disconnect_all() {
  for (cluster_client& each : clients_) each.leave(now());
}

bool simulated_cluster::has_all_routes() const {
  for (const simulated_node* const one : nodes)
    for (const simulated_node* const other : nodes)
      if (one != other && !one->has_route_to(*other)) return false;
  return true;
}

bool simulated_cluster::has_all_connections() const {
  return has_all_routes() && std::ranges::all_of(nodes, [this](const simulated_node* one) {
           std::size_t wanted = 0;
           for (const simulated_node* const other : nodes)
             if (other != one)
               wanted += std::min<std::size_t>(std::max(one->workers.size(), other->workers.size()),
                                               connections_max_);
           return one->connections().size() == wanted;
         });
}

void simulated_cluster::step(instant until) {
  if (now() >= control_stalled_until) {
    for (auto each = nodes.begin(); each != nodes.end(); ++each)
      (*each)->run_control({nodes.begin(), each}, now());
    control_stalled_until = nodes.empty() ? never : now() + 10ms;
  }
  instant next = std::min(until, control_stalled_until);
  bool is_busy = false;
  for (simulated_node& node : started_) {
    const std::size_t count = node.workers.size();
    for (std::size_t i = 0, first = choices.below(count); i < count; ++i) {
      const std::size_t at = (first + i) % count;
      const bool runs = node.stalled_until[at] <= now();
      is_busy = (runs && node.iterate(at, now())) || is_busy;
      next = std::min(next, runs ? next_deadline(node.workers[at]) : node.stalled_until[at]);
    }
  }
  machine_.iterate(now());
  for (cluster_client& each : clients_) next = std::min(next, each.act(now()));
  // The frames for a stalled worker are overdue, and do not hold the time back.
  const instant arrival = hub.next_arrival();
  next =
      std::min({next, machine_.wheel.next_deadline(), arrival < now() ? now() + 200us : arrival});
  clock_.advance_to(is_busy || machine_.has_work() ? now() + 40us : std::max(next, now() + 40us));
}

void simulated_cluster::play(duration length) {
  for (const instant end = now() + length; now() < end;) step(end);
}

bool simulated_cluster::play_until(const std::function<bool()>& condition) {
  for (const instant end = now() + 2min; now() < end && !condition();) play(5ms);
  return condition();
}

}  // namespace wirebird::worker
