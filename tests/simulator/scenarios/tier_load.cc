#include "tests/simulator/scenarios/tier_load.hh"

#include "dataplane/broker/types/link_census.hh"
#include "perf/load/mixed/traffic.hh"
#include "protocol/route/info.hh"
#include "tests/simulator/clients/counting_client.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <bit>

namespace wirebird::simulator {

namespace {

using load::mixed_traffic;

/// 400 Gbit/s, so that the workers limit the rate.
constexpr wire_options fast_wire{.bytes_per_second = 50'000'000'000, .receive_ring = 4096};
constexpr unsigned tier_publishers_min = 8;
constexpr unsigned requesters_per_worker = 64;
constexpr unsigned workers_per_machine = 4;
constexpr std::size_t request_bytes = 128;
constexpr std::size_t large_bytes = 8192;

std::vector<node_options> nodes_of(const tier_load& load) {
  const auto configure = [most = load.connections_per_peer,
                          is_local = load.has_local_groups](broker::options& rules) {
    rules.local_queue_groups.has_all = is_local;
    rules.route.connections_max = std::max(most, 1U);
    if (most != 1) rules.route.separating_workers_min = protocol::separating_workers_min;
  };
  return {load.nodes,
          {.workers = load.workers,
           .configure = configure,
           .wire = fast_wire,
           .places_by_load = true,
           .line_transfer = load.line_transfer,
           .doubles_link_costs = false}};
}

/// returns: a worker's totals since its start, with `costs` in seconds.
worker_figures totals_of(const core& one) {
  worker_figures made;
  for (const cost_model::term& each : one.costs().terms())
    made.costs[each.name] += static_cast<double>(each.picoseconds * each.count->value()) * 1e-12;
  made.costs.erase("iteration");
  made.costs.erase("clock_reading");
  const broker::counters& of = one.self.broker.counts();
  const auto value = [](const counter& count) { return static_cast<double>(count.value()); };
  made.messages = {{"from_clients", value(of.in_msgs) - value(of.route_in_msgs)},
                   {"from_routes", value(of.route_in_msgs)},
                   {"from_lanes", value(of.worker_messages_received)},
                   {"to_clients", value(of.out_msgs) - value(of.route_out_msgs)},
                   {"to_routes", value(of.route_out_msgs)},
                   {"to_lanes", value(of.worker_messages_sent)}};
  return made;
}

worker_figures growth_of(worker_figures later, const worker_figures& earlier, double seconds) {
  double work = 0;
  for (auto& [name, time] : later.costs) work += time -= earlier.costs.at(name);
  for (auto& [name, time] : later.costs) time = work > 0 ? time / work : 0;
  for (auto& [name, count] : later.messages) count = (count - earlier.messages.at(name)) / seconds;
  later.busy = work / seconds;
  return later;
}

class tier_run {
 public:
  explicit tier_run(const tier_load& load)
      : load_(load),
        traffic_(load.kind == tier_load::traffic::ticks ? load::traffic_kind::ticks
                                                        : load::traffic_kind::jobs,
                 "load"),
        sim_(1, nodes_of(load)) {
    find_places();
    if (has_requests())
      add_requesters();
    else
      add_publishers();
    // A login shortens the slices of its worker for a while.
    sim_.run(stream::policy::active_time + 10ms);
  }

  tier_figures run() {
    for (counting_client* const each : requesters_) request(*each);
    sim_.script.every(20us, [this] {
      for (counting_client* const each : publishers_)
        while (each->backlog() < 4 * mixed_traffic::write_bytes) publish(*each);
      return !publishers_.empty();
    });
    sim_.run(load_.warm_up);
    const reading before = read();
    sim_.run(load_.length);
    tier_figures seen = figures_between(before, read());
    is_over_ = true;
    sim_.script.clear();
    sim_.run_until([this] { return received_ == expected_; }, 5s);
    return seen;
  }

 private:
  struct place {
    unsigned node = 0;
    client_options options;
  };
  struct reading {
    std::vector<worker_figures> workers;
    std::vector<std::uint64_t> clock_transfers;  ///< by node
  };

  [[nodiscard]] bool has_requests() const { return load_.kind == tier_load::traffic::requests; }

  /// The simulated NIC has a fixed RSS table, so each client picks a port that leads to the worker
  /// that a transport with a free choice would give it.
  void find_places() {
    for (unsigned node = 0; node < load_.nodes; ++node) {
      const std::optional<worker_loads>& loads = sim_[node].machine().loads;
      std::vector<place>& own = places_.emplace_back();
      std::size_t machine = 0;
      for (unsigned worker = 0; worker < load_.workers; ++worker) {
        if (loads && loads->is_kept_for_links(worker, {.count = load_.workers}, sim_.now()))
          continue;
        if (own.size() % workers_per_machine == 0) machine = sim_.add_machine(fast_wire);
        own.push_back({node, {.worker = worker, .machine = machine}});
      }
    }
  }

  counting_client& connect() {
    const std::size_t turn = sim_.clients.size();
    const std::vector<place>& of_node = places_[turn % load_.nodes];
    const place& at = of_node[load_.places_randomly ? placement_.below(of_node.size())
                                                    : turn / load_.nodes % of_node.size()];
    sim_.run(5us);
    return sim_.connect_as<counting_client>(at.node, at.options);
  }

  void add_publishers() {
    for (std::size_t number = 0; number < mixed_traffic::subscribers; ++number) {
      counting_client& subscriber = connect();
      subscriber.send(load_.kind == tier_load::traffic::large ? "SUB large group 1\r\n"
                                                              : traffic_.subscriptions(number));
      subscriber.on_message = [this](std::string_view) { ++received_; };
    }
    while (publishers_.size() < std::max(tier_publishers_min, 2 * load_.nodes * load_.workers))
      publishers_.push_back(&connect());
  }

  void publish_large(counting_client& publisher) {
    ++published_;
    ++expected_;
    publisher.send("PUB large " + std::to_string(large_bytes) + "\r\n" +
                   std::string(large_bytes, 'x') + "\r\n");
  }

  void publish(counting_client& publisher) {
    if (load_.kind == tier_load::traffic::large) return publish_large(publisher);
    std::array<char, mixed_traffic::write_bytes + mixed_traffic::frame_bytes_max> text;
    char* end = text.data();
    while (end < &text[mixed_traffic::write_bytes]) {
      const mixed_traffic::description next = traffic_.describe(published_++);
      end = traffic_.write_publish(end, next);
      expected_ += static_cast<unsigned>(std::popcount(next.subject->deliveries));
    }
    publisher.send({text.data(), end});
  }

  void add_requesters() {
    for (const std::vector<place>& of_node : places_)
      for (std::size_t i = 0; i < of_node.size(); ++i) {
        counting_client& responder = connect();
        responder.send("SUB service responders 1\r\n");
        responder.on_message = [this, &responder](std::string_view message) {
          message.remove_prefix(std::string_view("MSG service 1 ").size());
          responder.send("PUB " + std::string(message.substr(0, message.find(' '))) + body_);
        };
      }
    while (requesters_.size() < requesters_per_worker * load_.nodes * load_.workers) {
      counting_client& requester = *requesters_.emplace_back(&connect());
      requester.send("SUB " + inbox_of(requester) + "* 1\r\n");
      requester.on_message = [this, &requester](std::string_view) {
        ++received_;
        if (!is_over_) request(requester);
      };
    }
  }

  static std::string inbox_of(const counting_client& requester) {
    return "_INBOX.requester" + std::to_string(requester.number) + ".";
  }

  void request(counting_client& requester) {
    ++expected_;
    requester.send("PUB service " + inbox_of(requester) + std::to_string(published_++) + body_);
  }

  [[nodiscard]] reading read() const {
    reading made;
    for (unsigned node = 0; node < load_.nodes; ++node) {
      const host& machine = sim_[node].machine();
      std::uint64_t& transfers = made.clock_transfers.emplace_back();
      for (const core& each : machine.cores) {
        worker_figures& totals = made.workers.emplace_back(totals_of(each));
        totals.node = node;
        totals.worker = each.self.number;
        totals.links = each.self.broker.connected_links().total();
        if (machine.lines) transfers += machine.lines->of(each.self.number).of_clock.value();
      }
    }
    return made;
  }

  /// The rate is that of the servers' deliveries, because their output reaches clients in bursts.
  [[nodiscard]] tier_figures figures_between(const reading& before, const reading& after) const {
    const double seconds = std::chrono::duration<double>(load_.length).count();
    const double deliveries_each =
        has_requests() ? 2 : static_cast<double>(expected_) / static_cast<double>(published_);
    tier_figures made{.ring_drops = sim_.count("nic.ring_drops")};
    for (std::size_t i = 0; i < after.workers.size(); ++i) {
      const worker_figures one = growth_of(after.workers[i], before.workers[i], seconds);
      made.rate += one.messages.at("to_clients") / deliveries_each;
      made.mean_busy += one.busy / static_cast<double>(after.workers.size());
      if (one.busy > made.busiest.busy) made.busiest = one;
    }
    for (unsigned node = 0; node < load_.nodes; ++node) {
      const auto transfers =
          static_cast<double>(after.clock_transfers[node] - before.clock_transfers[node]);
      made.clock_use = std::max(made.clock_use, transfers * load_.line_transfer / load_.length);
    }
    return made;
  }

  const tier_load& load_;
  const mixed_traffic traffic_;
  /// Of requests and replies: what follows the subjects.
  const std::string body_ =
      " " + std::to_string(request_bytes) + "\r\n" + std::string(request_bytes, 'x') + "\r\n";
  std::vector<std::vector<place>> places_;  ///< by node
  std::vector<counting_client*> publishers_;
  std::vector<counting_client*> requesters_;
  std::uint64_t published_ = 0;
  std::uint64_t expected_ = 0;
  std::uint64_t received_ = 0;
  bool is_over_ = false;
  random placement_{1};
  simulation sim_;
};

}  // namespace

tier_figures measure(const tier_load& load) {
  return tier_run(load).run();
}

}  // namespace wirebird::simulator
