#include "tests/simulator/clients/probe.hh"

#include <algorithm>
#include <iostream>

namespace wirebird::simulator {

namespace {

constexpr duration delivery_p999_max = 2ms;
constexpr duration login_p99_max = 50ms;

duration per_mille(std::vector<duration>& times, std::size_t rank) {
  std::ranges::sort(times);
  return times.at(std::min(times.size() * rank / 1000, times.size() - 1));
}

}  // namespace

probe::probe(simulation& sim) : sim_(sim) {
  const client_options own{.machine = sim.add_machine()};
  nats_client& publisher = sim.connect(0, own);
  nats_client& subscriber = sim.connect(0, own);
  subscriber.subscribe("probe");
  subscriber.on_message = [this](const delivery& got) { deliveries_.push_back(got.latency()); };
  sim.settle();
  sim.script.every(200us, [&publisher] {
    publisher.publish("probe", 128);
    return true;
  });
  sim.script.every(10ms, [this, own] {
    nats_client& newcomer = sim_.connect(0, own);
    newcomer.ping([this, &newcomer] {
      logins_.push_back(newcomer.longest_ping);
      newcomer.reset();
    });
    return true;
  });
  sim.run(10ms);
}

void probe::finish() {
  sim_.settle();
  const duration p999 = per_mille(deliveries_, 999);
  const duration login = per_mille(logins_, 990);
  std::cout << deliveries_.size() << " messages, in us: median "
            << per_mille(deliveries_, 500) / 1us << ", p99.9 " << p999 / 1us << ", longest "
            << deliveries_.back() / 1us << ", login p99 " << login / 1us << ", longest iteration "
            << sim_[0].longest_iteration() / 1us << "; " << sim_.count("nic.ring_drops")
            << " ring drops\n";
  const cost_factors& costs = sim_.time.costs;
  sim_.expect(p999 <= costs.bound(delivery_p999_max) && login <= costs.bound(login_p99_max),
              "latency", "a healthy client waits too long");
}

}  // namespace wirebird::simulator
