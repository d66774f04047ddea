#include "tests/simulator/nodes/node.hh"

#include "dataplane/engine/engine_gate.hh"
#include "tests/simulator/nodes/configuration.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/nodes/link_control.hh"

namespace wirebird::simulator {

namespace {

using worker::listener_kind;

void open_listener(worker::worker& self, listener_kind kind, std::uint16_t port) {
  self.listeners.port(kind) = port;
  check(self.port->tcp.listen({{}, port}, self.listeners.of(kind)), "the port is free");
}

bool is_drained(core& each) {
  broker::broker& of = each.self.broker;
  return of.connections() == 0 && of.is_settled();
}

void give_to_all(host& machine, const worker::order& command) {
  for (core& each : machine.cores) {
    check(each.commands.give(command), "a worker has room for a command");
    each.self.wake();
  }
}

}  // namespace

struct node::parts {
  explicit parts(timeline& time) : main_thread(time) {}

  agenda main_thread;
  engine::engine_gate gate;
  std::deque<worker::snapshot> snapshots;
  std::deque<user_directory> earlier_users;
  user_directory users;
  std::deque<login_service> logins;
  std::optional<host> machine;
  std::optional<link_control> control;
};

node::node(simulation& world, node_options given, std::size_t number)
    : options(std::move(given)),
      name("srv" + std::to_string(1000 + number).substr(1)),
      world_(world),
      parts_(std::make_unique<parts>(world.time)) {
  parts_->snapshots.push_back(first_snapshot(*this, world.accounts));
  parts_->users = users_of(world.accounts, rules().generation);
  parts_->machine.emplace(world.time, world.network, options, &parts_->snapshots.back());
  for (core& each : machine().cores) {
    each.self.broker.judge_logins_at(
        parts_->logins.emplace_back(world.time, each, parts_->users, options.login_delay));
    open_listener(each.self, listener_kind::client, client_port);
    open_listener(each.self, listener_kind::route, first_link_port);
    open_listener(each.self, listener_kind::leaf, first_link_port + 1);
    open_listener(each.self, listener_kind::gateway, first_link_port + 2);
    if (rules().mqtt != nullptr) open_listener(each.self, listener_kind::mqtt, mqtt_port);
  }
  if (std::optional<steering::flow_table>& flows = machine().flows)
    for (const listener_kind kind :
         {listener_kind::route, listener_kind::leaf, listener_kind::gateway})
      flows->add_listener(worker_at(0).listeners.port(kind), role_of(kind));
  parts_->control.emplace(world, *this);
  if (!options.has_engine) return;
  engine::engine_gate& gate = parts_->gate;
  gate.secret = "secret";
  gate.later_secret = "later";
  gate.server_id = gate.server_name = name;
  worker::worker& first = worker_at(0);
  first.listeners.open(listener_kind::engine, first.engine.admit_by(gate));
  open_listener(first, listener_kind::engine, engine_port);
}

node::~node() = default;

const broker::options& node::rules() const {
  return parts_->snapshots.back().rules;
}

worker::worker& node::worker_at(unsigned number) const {
  return machine().cores.at(number).self;
}

host& node::machine() const {
  return *parts_->machine;
}

link_control& node::control() const {
  return *parts_->control;
}

wire_options& node::wire() {
  return machine().device.wire;
}

void node::reload(const std::function<void(broker::options&)>& change) {
  worker::snapshot& next = parts_->snapshots.emplace_back(parts_->snapshots.back());
  ++next.rules.generation;
  set_accounts(next.rules, world_.accounts);
  if (change) change(next.rules);
  const user_directory& before = parts_->earlier_users.emplace_back(
      std::exchange(parts_->users, users_of(world_.accounts, next.rules.generation)));
  auto successors = std::make_shared<auth::user_mapping>();
  // A leaf connection keeps no secrets, so it cannot log in again.
  if (world_.choices().chance(1, 2) || std::ranges::any_of(world_.nodes, [](const auto& each) {
        return each->options.hub.has_value();
      }))
    for (const auto& [user_name, user] : parts_->users.by_name)
      if (before.by_name.contains(user_name)) successors->add(*before.by_name.at(user_name), user);
  if (next.rules.login.required) next.successors = successors;
  give_to_all(machine(), {.next = &next, .tells_clients = true});
}

void node::enter(phase next) {
  if (phase_ == phase::serving) parts_->main_thread.every(5ms, [this] { return continue_stop(); });
  if (next > phase::lame_duck && has_drained_)
    world_.record.has_link_fault = true;
  else if (next > phase::lame_duck)
    world_.checks.on_link_fault();
  phase_ = next;
  phase_began_ = world_.now();
}

void node::enter_lame_duck(duration grace, duration length) {
  if (is_leaving()) return;
  enter(phase::lame_duck);
  // The server's options allow no time that is too short for a handover.
  if (grace + length >= 30s && !world_.record.has_link_fault) world_.record.planned_grace = grace;
  worker::snapshot& next = parts_->snapshots.emplace_back(parts_->snapshots.back());
  next.successors = nullptr;
  next.identity.ldm = true;
  give_to_all(
      machine(),
      {.next = &next, .tells_clients = true, .leaves = true, .grace = grace, .length = length});
  control().announce_leaving();
}

void node::stop() {
  if (!is_running()) return;
  enter(phase::finishing_input);
  for (core& each : machine().cores)
    each.post([](worker::worker& self, instant now) { self.broker.finish_input(now); });
}

void node::crash() {
  has_crashed_ = true;
  machine().device.is_plugged = false;
  for (const auto& each : world_.clients)
    if (&each->home == this) each->reset();
  if (phase_ < phase::draining) shut_down();
}

void node::shut_down() {
  enter(phase::draining);
  for (core& each : machine().cores)
    each.post([](worker::worker& self, instant now) {
      self.port->tcp.stop_listening();
      self.broker.shutdown(now);
      self.listeners.shutdown(now);
      if (self.http) self.http->shutdown(now);
    });
}

/// Follows the steps of worker_thread.
bool node::continue_stop() {
  if (world_.now() < std::max(frozen_until_, phase_began_) + 5ms) return true;
  const auto all = [this](bool (*holds)(core&)) {
    return std::ranges::all_of(machine().cores, holds);
  };
  if (phase_ == phase::lame_duck) {
    has_drained_ = all([](core& each) {
      return each.commands.are_done() && each.commands.leave_progress().is_finished;
    });
    if (has_drained_) stop();
  } else if (phase_ == phase::finishing_input) {
    if (all([](core& each) {
          return !each.self.broker.is_finishing_input() && each.self.broker.is_settled();
        }))
      shut_down();
  } else if (all(is_drained)) {
    phase_ = phase::stopped;
  }
  return !has_stopped();
}

void node::freeze(duration length) {
  for (unsigned number = 0; number < options.workers; ++number) freeze_worker(number, length);
  freeze_control(length);
}

void node::freeze_worker(unsigned worker, duration length) {
  machine().cores.at(worker).block_until(world_.now() + length);
  frozen_until_ = std::max(frozen_until_, world_.now() + length);
  recovered_at_ = std::max(recovered_at_, world_.now() + 2 * length);
}

void node::freeze_control(duration length) {
  control().block_until(world_.now() + length);
}

void node::refuse_routes(bool refuses) {
  for (core& each : machine().cores)
    each.post([refuses](worker::worker& self, instant) {
      self.port->tcp.stop_listening(first_link_port);
      if (!refuses) open_listener(self, listener_kind::route, first_link_port);
    });
}

std::uint64_t node::count(std::string_view wanted) const {
  if (wanted == "nic.ring_drops") return machine().device.ring_drops;
  std::optional<std::uint64_t> sum;
  const bool is_of_tcp = wanted.starts_with("tcp.");
  if (is_of_tcp) wanted.remove_prefix(4);
  const std::function add = [&](const char* found, std::uint64_t value) {
    if (found[0] == wanted[0] && found == wanted) sum = sum.value_or(0) + value;
  };
  for (const core& each : machine().cores) {
    add("nic.steered", each.steering ? each.steering->counts().steered.value() : 0);
    if (is_of_tcp)
      each.self.port->tcp.counts().for_each(add);
    else
      each.self.broker.counts().for_each(
          [&](const char* found, const counter& one) { add(found, one.value()); });
  }
  check(sum.has_value(), "a counter has this name");
  return *sum;
}

std::uint64_t node::activity() const {
  std::uint64_t sum = 0;
  for (const core& each : machine().cores) {
    const broker::counters& of = each.self.broker.counts();
    for (const counter* const one :
         {&of.in_msgs, &of.out_msgs, &of.route_in_msgs, &of.leaf_in_msgs, &of.gateway_in_msgs,
          &of.worker_messages_received, &of.subscriptions_added, &of.subscriptions_removed})
      sum += one->value();
  }
  return sum;
}

duration node::longest_iteration() const {
  return std::ranges::max_element(machine().cores, {}, &core::longest_iteration)->longest_iteration;
}

std::vector<broker::route_summary> node::route_connections() const {
  std::vector<broker::route_summary> all;
  for (const core& each : machine().cores)
    for (const broker::route_summary& one : each.self.broker.route_summaries())
      if (one.flow.is_confirmed != 0) all.push_back(one);
  return all;
}

bool node::has_logged(std::string_view text) const {
  return std::ranges::any_of(machine().log, [text](const std::string& line) {
    return line.find(text) != std::string::npos;
  });
}

}  // namespace wirebird::simulator
