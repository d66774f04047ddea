#include "tests/simulator/scenarios/random_run.hh"

#include "dataplane/broker/types/route_events.hh"

namespace wirebird::simulator {

void random_run::play() {
  start_nodes();
  add_clients();
  if (one_in(2)) {
    // The data connections of routes open during the first traffic, which must lose nothing.
    sim.run_until([this] { return sim.has_all_links(); });
    const instant thaw = sim.now() + 400ms;
    for (const auto& each : sim.nodes) each->freeze_control(400ms);
    sim.settle();
    sim.time.run_until(thaw);
    play_period(turmoil::delays, 60);
  }
  play_period(turmoil::broken_links, 120);
  play_period(turmoil::delays, 60);
  play_period(one_in(3) ? turmoil::leaving_clients : turmoil::changing_interest,
              sim.nodes.size() == 1 ? 400 : 120);
  if (one_in(16)) play_back_pressure();
  if (sim.checks.has_failed()) return;
  sim.run_until([this] { return sim.has_all_data_connections(); });
  for (const node* const each : sim.running_nodes())
    for (const broker::route_summary& one : each->route_connections())
      if (one.flow.route != one.identity.id) messages_on_data_connections += one.traffic.out_msgs;
  if (!has_mqtt_) expect_no_interest();
}

std::size_t random_run::any_running_node() {
  for (;;)
    if (const std::size_t number = below(sim.nodes.size()); !sim[number].is_leaving())
      return number;
}

std::string random_run::any_subject(bool may_be_wild) {
  static constexpr std::array endings{".x", ".y", ".x.y", ".*", ".>", ".*.y"};
  const std::string first = may_be_wild && one_in(6) ? "imported.a" : one_in(2) ? "a" : "b";
  std::string subject = first + endings[below(may_be_wild ? 6 : 3)];
  // The workers share all of these, but look up `*.x.y` separately, and replicate `*.*.*`.
  if (subject != "b.*.y") return subject;
  return std::array{"b.*.y", "*.x.y", "*.*.*"}[sim.seed % 3];
}

nats_client& random_run::connect(std::size_t node) {
  const bool is_of_second_account = !sim.accounts.names.empty() && one_in(3);
  nats_client& made =
      sim.connect(node, {.user = is_of_second_account ? "B" : "", .has_echo = !one_in(6)});
  if (one_in(6)) made.bytes_per_second = 1'000'000;
  made.blocks_in_writes = one_in(4);
  return made;
}

void random_run::add_clients() {
  for (std::size_t i = 0; i < 6 + 2 * sim.nodes.size(); ++i) {
    clients_.push_back(&connect(i % sim.nodes.size()));
    clients_.back()->serve("service." + std::to_string(i));
    if (one_in(3)) clients_.back()->serve("service.shared", "workers");
    if (one_in(2)) clients_.back()->subscribe("result");
  }
  for (std::size_t i = 0; i < 2 * clients_.size(); ++i) change_interest();
  for (unsigned qos = 0; has_mqtt_ && qos < 3; ++qos) {
    devices_.push_back(&sim.connect_as<mqtt_client>(0, {}, mqtt_options{.is_clean = one_in(2)}));
    devices_.back()->subscribe(one_in(2) ? "a/+" : "b/x", qos);
  }
}

void random_run::play_period(turmoil level, int actions) {
  if (sim.checks.has_failed()) return;
  if (one_in(3)) sim.network.faults = {.loss = 5, .duplication = 10, .reordering = 20};
  const duration pause_max = one_in(2) ? 40us : 2000us;
  for (; actions > 0; --actions) {
    send_something();
    if (one_in(12)) delay_something();
    if (level >= turmoil::changing_interest && one_in(2)) change_interest();
    if (level >= turmoil::leaving_clients && one_in(20)) replace_client();
    if (level >= turmoil::broken_links && one_in(40)) break_something();
    if (one_in(4)) sim.run(sim.time.any_time_below(pause_max));
  }
  sim.network.faults = {};
  for (const auto& each : sim.clients) each->resume_reading();
  // Messages keep flowing, because sending to a dead peer must not keep its link alive.
  sim.script.every(300ms, [this] {
    send_something();
    return true;
  });
  sim.run_until([this] { return sim.has_all_links(); }, 100s);
  sim.settle();
  for (nats_client*& each : clients_)
    if (!each->is_open()) each = &connect(any_running_node());
}

void random_run::send_something() {
  nats_client& from = *any_of(clients_);
  const unsigned kind = below(10);
  if (kind == 0) {
    from.ping();
  } else if (kind == 1) {
    from.request("maybe");
    if (one_in(2)) from.ping();
  } else if (kind == 2) {
    const std::string name = one_in(3) ? "shared" : std::to_string(below(clients_.size()));
    from.request((from.account == "B" && one_in(2) ? "remote.service." : "service.") + name);
  } else if (kind == 3 && has_mqtt_) {
    const unsigned qos = below(3);
    any_of(devices_)->publish(one_in(2) ? "a/x" : "b/x", qos);
  } else {
    const std::string subject = any_subject(false);
    for (unsigned left = 1 + below(3); left > 0; --left) {
      const std::size_t bytes = one_in(16) ? below(9000) : 0;
      from.publish(subject, bytes, one_in(4));
    }
  }
}

void random_run::delay_something() {
  node& at = sim[any_running_node()];
  const duration length = sim.time.any_time_below(one_in(10) ? 300ms : 3ms);
  const unsigned kind = below(10);
  if (kind == 0) {
    at.freeze(length);
  } else if (kind == 1 && ++reloads_ < 10) {
    at.reload();
  } else if (kind < 4) {
    client& reader = *any_of(clients_);
    reader.stop_reading();
    sim.script.after(length, [&reader] { reader.resume_reading(); });
  } else {
    at.freeze_worker(below(at.options.workers), length);
  }
}

void random_run::change_interest() {
  // About one for each client, so that a subject often gets its first and loses its last one.
  if (const std::size_t index = below(2 * clients_.size()); index < changing_.size()) {
    static_cast<nats_client*>(changing_[index]->owner)->unsubscribe(*changing_[index]);
    changing_[index] = changing_.back();
    return changing_.pop_back();
  }
  static constexpr std::array queues{"", "", "", "g", "g", "h"};
  nats_client& owner = *any_of(clients_);
  const std::string subject = one_in(8) ? "maybe" : any_subject(true);
  // As in nats-server, an importer's member would join the exporter's group of the same name.
  const std::string queue = any_of(queues);
  static constexpr std::array policies{"", "~local", "~subject", "~token2"};
  const std::string suffix =
      owner.account + policies[queue == "g" ? sim.seed % policies.size() : 0];
  changing_.push_back(&owner.subscribe(subject, queue.empty() ? queue : queue + suffix));
  if (!one_in(4)) return;
  // A message that follows the PONG at once must find the subscription.
  const subscription& fresh = owner.subscribe("fresh." + std::to_string(sim.record.events()));
  owner.ping([this, &fresh] {
    for (int i = 0; i < 3; ++i) any_of(clients_)->publish(fresh.subject);
  });
}

/// Either a new client or an old one publishes, and leaves without waiting for a PONG.
void random_run::replace_client() {
  nats_client* leaving = &connect(any_running_node());
  if (one_in(2)) std::swap(leaving, any_of(clients_));
  leaving->publish("result");
  sim.script.every(100us, [this, leaving] {
    if (leaving->backlog() > 0 && !one_in(20)) return true;
    one_in(2) ? leaving->close() : leaving->reset();
    return false;
  });
}

void random_run::break_something() {
  if (sim.nodes.size() == 1) return;
  if (!one_in(6) || std::exchange(has_replaced_node_, true)) return sim.cut_link();
  node& old = sim[any_running_node()];
  if (one_in(3))
    old.crash();
  else if (one_in(2))
    old.stop();
  else
    old.enter_lame_duck(5ms, 100ms);
  sim.add_node(old.options);
}

/// Each client floods the next one, which reads slowly, so their waits form a cycle. A light
/// publisher adds to one of the backlogs.
void random_run::play_back_pressure() {
  std::vector<nats_client*> ring;
  for (std::size_t i = 0; ring.size() < 2; i = (i + 1) % sim.nodes.size()) {
    if (sim[i].is_leaving() || sim[i].options.cluster != 0) continue;
    ring.push_back(&sim.connect(i));
    ring.back()->subscribe("bulk." + std::to_string(ring.size()));
    ring.back()->bytes_per_second = 2'000'000 + below(2'000'000);
  }
  sim.settle();
  ring[0]->flood("bulk.2", 3000, 600);
  ring[1]->flood("bulk.1", 6000, 300);
  nats_client& light = sim.connect(any_running_node());
  for (unsigned left = one_in(2) ? 1 : 20; left > 0; --left) {
    sim.run(20ms);
    light.publish("bulk.1");
    light.ping();
  }
  const bool breaks = one_in(3);
  for (nats_client* const each : ring) each->may_be_closed = breaks;
  play_period(breaks ? turmoil::broken_links : turmoil::delays, 60);
}

void random_run::expect_no_interest() {
  for (subscription* const each : changing_)
    static_cast<nats_client*>(each->owner)->unsubscribe(*each);
  sim.settle();
  const auto forwarded = [this] {
    return sim.count("route_out_msgs") + sim.count("leaf_out_msgs") +
           sim.count("gateway_out_msgs") + sim.count("worker_messages_sent");
  };
  const std::uint64_t before = forwarded();
  for (nats_client* const each : clients_)
    for (const char* const subject : {"a.x", "a.y", "a.x.y", "b.x", "b.y", "b.x.y"})
      each->publish(subject);
  sim.run(50ms);
  sim.expect(forwarded() == before, "no stale interest",
             "a message without a subscriber was passed on");
}

}  // namespace wirebird::simulator
