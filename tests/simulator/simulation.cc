#include "tests/simulator/simulation.hh"

#include "protocol/route/info.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/nodes/link_control.hh"

#include <cstdlib>
#include <iostream>

namespace wirebird::simulator {

namespace {

/// A retransmission follows a lost frame within this time, unless it was lost many times.
constexpr duration retransmission_time = 1100ms;
/// The longest silence before a link or a PONG counts as missing. Both may have to wait for a
/// peer's timeout, and a hub closes the connection of a crashed leaf node after four PINGs of 2
/// minutes.
constexpr duration recovery_stall_max = 9min;

/// Adds the remote ends of the open leaf connections.
void add_leaf_peers(std::vector<endpoint>& peers, const broker::broker& of) {
  for (std::size_t slot = 0; slot < of.leaf_places(); ++slot)
    if (const auto open = of.leaf_summary(slot)) peers.push_back(open->remote);
}

}  // namespace

simulation::simulation(std::uint64_t seed_value, const std::vector<node_options>& first_nodes,
                       account_options given, const machine_options& first_machine)
    : seed(seed_value), accounts(std::move(given)), time(seed) {
  for (const node_options& each : first_nodes) add_node(each);
  add_machine({}, first_machine.connections_max, first_machine.receive_buffer_bytes);
  if (nodes.empty()) return;
  run_until([this] { return has_all_data_connections(); });
  settle();
}

simulation::~simulation() {
  for (const auto& each : clients) each->drop_callbacks();
  script.clear();
  if (!checks.has_failed()) settle();
  network.faults = {};
  responses.clear();
  for (const auto& each : clients) each->may_be_closed = true;
  for (const auto& each : clients) {
    each->reset();
    run(2us);
  }
  for (const auto& each : nodes) each->stop();
  run_until([this] { return std::ranges::all_of(nodes, &node::has_stopped); }, 10min);
  run(5ms);
  for (const auto& each : nodes) {
    const std::string left = each->machine().release();
    expect(left.empty(), "no leftovers", each->name + " ends with" + left);
  }
  checks.finish();
  if (std::getenv("WIREBIRD_DIGESTS") != nullptr)
    std::cout << "digest of seed " << seed << ": " << network.digest << '\n';
}

node& simulation::add_node(const node_options& options) {
  if (!nodes.empty()) checks.on_link_fault();
  nodes.push_back(std::make_unique<node>(*this, options, nodes.size()));
  for (const auto& each : nodes) each->control().on_new_node();
  return *nodes.back();
}

std::size_t simulation::add_machine(const wire_options& wire, std::uint32_t connections_max,
                                    std::uint32_t receive_buffer_bytes) {
  machines_.push_back(
      std::make_unique<host>(time, network,
                             node_options{.wire = wire,
                                          .arena_bytes = std::size_t{1} << 30U,
                                          .connections_max = connections_max,
                                          .receive_buffer_bytes = receive_buffer_bytes}));
  return machines_.size() - 1;
}

nats_client& simulation::connect(std::size_t node_number, const client_options& options) {
  return connect_as<nats_client>(node_number, options);
}

std::uint16_t simulation::next_port() {
  return static_cast<std::uint16_t>(10'000 + ports_++ % 55'000);
}

void simulation::cut_link() {
  checks.on_link_fault();
  ++network.pending_cuts;
}

void simulation::expect(bool holds, const std::string& rule_name, const std::string& description) {
  if (!holds) checks.fail(rule_name, description);
}

duration simulation::run_until(const std::function<bool()>& condition, duration limit) {
  const instant begin = now();
  while (!condition()) {
    if (now() - begin >= limit) {
      checks.fail("progress",
                  "a condition is still false after " + std::to_string(limit / 1ms) + " ms");
      break;
    }
    run(20us + (now() - begin) / 64);
  }
  return now() - begin;
}

std::uint64_t simulation::activity() const {
  std::uint64_t sum = record.events();
  for (const auto& each : nodes) sum += each->activity();
  return sum;
}

bool simulation::run_while_active(const std::function<bool()>& condition, duration stall_max) {
  const instant begin = now();
  for (instant last_active = begin; !condition();) {
    if (now() - last_active > stall_max || now() - begin > 1h) return false;
    const std::uint64_t before = activity();
    run(1ms + (now() - begin) / 4);
    if (activity() != before) last_active = now();
  }
  return true;
}

void simulation::wait_for_silence() {
  const instant limit = now() + 1h;
  for (std::uint64_t before = UINT64_MAX; before != activity() && now() < limit;) {
    before = activity();
    time.run_until(network.last_drop + retransmission_time);
    run(50ms + 20 * network.longest_delay());
  }
}

std::string simulation::find_obstacle() const {
  for (const auto& each : nodes) {
    if (each->frozen_until() > now()) return each->name + " is frozen";
    if (each->is_leaving() && !each->has_stopped() && !each->has_crashed())
      return each->name + " does not stop";
  }
  for (const auto& each : clients) {
    if (each->is_open() && each->awaits_answer()) return describe(*each) + " gets no answer";
    if (!each->is_open() && each->is_open_at_server())
      return describe(*each) + " has left unnoticed";
  }
  return has_all_links() ? "" : "a link is missing, or a broken link is still open";
}

void simulation::settle() {
  script.clear();
  network.faults = {};
  network.pending_cuts = 0;
  for (const auto& each : clients) {
    each->resume_reading();
    if (each->is_open()) each->flush();
  }
  for (bool is_clear = false; !is_clear; is_clear = find_obstacle().empty()) {
    if (!run_while_active([this] { return find_obstacle().empty(); }, recovery_stall_max)) {
      checks.fail("progress", find_obstacle());
      break;
    }
    wait_for_silence();
  }
  checks.known().on_silence();
  if (!run_while_active([this] { return checks.is_satisfied(); }, delivery_stall_max))
    checks.report_violations();
  checks.begin_period();
}

std::vector<node*> simulation::running_nodes() const {
  std::vector<node*> found;
  for (const auto& each : nodes)
    if (each->is_running()) found.push_back(each.get());
  return found;
}

bool simulation::has_all_links() const {
  using enum protocol::link_kind;
  const std::vector<node*> running = running_nodes();
  std::size_t dialled = 0;
  std::size_t ends = 0;
  for (const node* const one : running) {
    const link_control& control = one->control();
    const auto members = std::ranges::count(running, one->options.cluster,
                                            [](const node* each) { return each->options.cluster; });
    if (!control.has_dialled_all() || std::cmp_not_equal(control.registered(route) + 1, members))
      return false;
    std::vector<endpoint> peers;
    for (const core& each : one->machine().cores) add_leaf_peers(peers, each.self.broker);
    dialled += control.dialled(leaf) + control.dialled(gateway);
    ends += peers.size() + control.registered(gateway);
    for (const core& each : one->machine().cores)
      for (const broker::route_summary& link : each.self.broker.route_summaries())
        peers.push_back(link.identity.remote);
    for (const auto& other : nodes)
      if (!other->is_running() &&
          std::ranges::count(peers, address_of(other->machine().device.number),
                             &endpoint::address) > 0)
        return false;
    for (const ethernet::cut_end& each : network.cuts) {
      if (each.local.address != address_of(one->machine().device.number)) continue;
      const auto is_established = [&each](const core& at) {
        return at.self.port->tcp.status_of({each.local, each.remote}).is == tcp::state::established;
      };
      // A route outlives a broken data connection for a moment.
      for (const broker::route_summary& link : one->route_connections())
        if (link.flow.is_silent != 0 && link.identity.remote == each.remote) return false;
      // Only the accepting end of a cut has a unique peer.
      if (each.local.port < each.remote.port
              ? std::ranges::count(peers, each.remote) > 0
              : std::ranges::any_of(one->machine().cores, is_established))
        return false;
    }
  }
  return ends == 2 * dialled;
}

bool simulation::has_all_data_connections() const {
  const std::vector<node*> running = running_nodes();
  const auto offer_of = [](const node& of) {
    return protocol::flow_offer{
        .workers = of.options.workers,
        .connections_max = of.rules().route.connections_max,
        .separates_directions = of.rules().route.separates_directions(of.options.workers)};
  };
  return has_all_links() && std::ranges::all_of(running, [&](const node* one) {
           std::size_t wanted = 0;
           for (const node* const other : running)
             if (other != one && other->options.cluster == one->options.cluster &&
                 one->rules().route.connections_max > 0 && other->rules().route.connections_max > 0)
               wanted += protocol::layout_of(offer_of(*one), offer_of(*other)).connections;
           return one->route_connections().size() == wanted;
         });
}

std::uint64_t simulation::count(std::string_view name) const {
  std::uint64_t sum = 0;
  for (const auto& each : nodes) sum += each->count(name);
  return sum;
}

}  // namespace wirebird::simulator
