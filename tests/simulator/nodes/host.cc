#include "tests/simulator/nodes/host.hh"

#include "dataplane/broker/broker_checks.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/worker/poll_loop.hh"

namespace wirebird::simulator {

namespace {

/// A worker that polls without doing work repeats its iteration at growing intervals up to this
/// one, which saves real time. Frames and doorbells still wake it at once.
constexpr duration spin_pause_max = 20us;
constexpr duration preemption_max = 100us;
/// A machine of clients gathers its input and output for this long.
constexpr duration machine_interval = 5us;

unsigned queues_of(const node_options& options) {
  return options.queues == 0 ? options.workers : options.queues;
}

tcp::options tcp_options_of(const host& owner, const timeline& time) {
  tcp::options made;
  made.offers_lone_input = time.has_lone_input;
  made.connections_max = owner.options.connections_max;
  made.half_open_max = std::min(made.half_open_max, made.connections_max);
  made.time_wait_max = std::min(made.time_wait_max, made.connections_max);
  made.steady_timeouts = 10;
  made.receive_buffer_bytes = owner.options.receive_buffer_bytes;
  if (owner.is_server && owner.options.limits_rings)
    made.receive_ring_frames = static_cast<std::uint32_t>(
        owner.options.wire.receive_ring * queues_of(owner.options) / owner.options.workers);
  return made;
}

const worker::snapshot& default_snapshot() {
  static const worker::snapshot defaults{};
  return defaults;
}

/// The counts for which the cost model overstates the work on large messages.
struct byte_counts {
  byte_counts(const broker::counters& counts, const cost_model& costs)
      : written(counts.out_bytes.value()),
        of_accounts(costs.table_bytes()),
        subscription_changes(counts.subscriptions_added.value() +
                             counts.subscriptions_removed.value()) {}

  /// The model charges each written byte as a copy, but the subscribers of a large message share
  /// its payload. The model also takes each change of an account's memory for the bytes of a
  /// subscription, although a policy frees a message without reading it.
  [[nodiscard]] duration allowance_since(const byte_counts& before) const {
    constexpr std::uint64_t written_bytes_per_ns = 20;
    constexpr std::uint64_t subscription_bytes_max = 2048;
    const std::uint64_t changed = of_accounts - before.of_accounts;
    const std::uint64_t of_subscriptions = std::min(
        changed, subscription_bytes_max * (subscription_changes - before.subscription_changes));
    return duration((written - before.written) / written_bytes_per_ns + changed - of_subscriptions);
  }

  std::uint64_t written;
  std::uint64_t of_accounts;
  std::uint64_t subscription_changes;
};

}  // namespace

core::core(timeline& time, host& owner, unsigned number)
    : actor(time),
      self({.arena_bytes = owner.options.arena_bytes,
            .secret = {time.choices.next(), number},
            .seed = time.choices.next(),
            .start = time.now(),
            .mesh = owner.lanes_ ? &*owner.lanes_ : nullptr,
            .number = number,
            .clock = this},
           owner.first_snapshot_.rules, owner.first_snapshot_.identity, owner, owner),
      queue(owner.device, *this, self.memory),
      host_(owner),
      costs_(time.costs) {
  const nic& device = owner.device;
  packet_queue* outermost = &queue;
  if (self.mesh != nullptr) {
    self.mesh->doorbell_of(number).belongs_to(*this);
    outermost = &steering.emplace(number, queue, self.memory, *owner.frame_lanes_, *self.mesh,
                                  device.director);
  }
  const net::link_options addresses{.address = {address_of(device.number), 24},
                                    .gateway = {},
                                    .more_addresses = {{address_of(device.number, true), 64}}};
  self.port.emplace(addresses, tcp_options_of(owner, time), *outermost, self.memory,
                    self.port_timers, self.choices, self.secret, self.tasks);
  if (owner.is_server && owner.options.limits_rings) self.port->limit_to(owner.wire_);
  dialer.emplace(
      self.port->tcp, self.timers, self.choices,
      [&device](const ip_address&) { return address_of(device.number); },
      [&device, number](const endpoint& remote, const endpoint& local) {
        return device.director.worker_of(remote, local) == number;
      });
  if (owner.is_server)
    costs_.charge_for(self, queue, *owner.first_snapshot_.rules.account_table,
                      owner.options.refused_subscription);
  if (owner.is_server && owner.options.doubles_link_costs)
    costs_.charge_again_for_links(self.broker.counts());
  if (owner.lines)
    costs_.charge_for_lines(*owner.lines, number, steering->counts().received,
                            owner.options.line_transfer);
  if (owner.loads) {
    self.reporter.report_to(*owner.loads, number);
    steering->place_by(*owner.flows, nullptr);
    self.port->tcp.report_flows_to(*owner.flows);
  }
  actor::wake();
}

void core::post(std::function<void(worker::worker&, instant)> action) {
  posted_.push_back(std::move(action));
  actor::wake();
}

instant core::local_time() {
  if (host_.running_ != this) return time_.now();
  const instant now = clock_origin_ + (costs_.work() + costs_.overhead()) * host_.options.slowdown;
  return host_.lines ? now + host_.lines->queue(self.number, now) * host_.options.slowdown : now;
}

instant core::read() noexcept {
  costs_.clock_readings.add();
  return local_time();
}

void core::interrupt() {
  // The jitter varies the order in which workers run.
  const instant now = host_.running_ != nullptr ? host_.running_->local_time() : time_.now();
  wake_at(now + time_.any_time_below(1us));
}

void core::before_receive() {
  const unsigned rate = host_.options.preemption;
  if (rate == 0 || !time_.choices.chance(rate, 1000)) return;
  const instant stopped = local_time();
  host_.running_ = nullptr;
  is_preempted_ = true;
  time_.run_until(stopped + time_.any_time_below(preemption_max));
  is_preempted_ = false;
  costs_.skip_other_workers();
  host_.running_ = this;
  clock_origin_ += time_.now() - stopped;
  actor::wake();  // in place of the runs that were skipped meanwhile
}

bool core::iterate(instant now) {
  iteration_observer* const observer = host_.is_server ? iteration_observer::installed : nullptr;
  if (observer != nullptr) observer->before_iteration(costs_);
  costs_.iterations.add();
  if (!posted_.empty())
    for (const auto& action : std::exchange(posted_, {})) action(self, now);
  commands.obey(self, now);
  if (self.routes) self.routes->obey(self.broker, &*dialer, self.tls, now);
  const bool is_busy = worker::iterate(self, now);
  if (is_busy || !self.broker.flushed().empty()) measure_iteration(self, now, local_time());
  if (observer != nullptr) observer->after_iteration(costs_);
  return is_busy;
}

void core::verify_invariants() {
  /// The checks visit so many objects in about a fifth of the real time of an iteration.
  constexpr std::size_t visits_per_iteration = 16;
  if (iterations_until_check_ > 0) {
    --iterations_until_check_;
    return;
  }
  std::vector<broker::broker*> workers;
  workers.reserve(host_.cores.size());
  for (core& each : host_.cores) workers.push_back(&each.self.broker);
  iterations_until_check_ = (broker::invariant_checks::verify_worker(self.broker) +
                             broker::invariant_checks::verify_heap(workers)) /
                            visits_per_iteration;
}

bool core::falls_asleep() {
  if (self.port->waits_for_wire()) return false;
  if (self.mesh != nullptr) {
    self.mesh->doorbell_of(self.number).going_to_sleep();
    if (self.broker.has_news()) return false;
  }
  is_asleep_ = false;
  self.port->queue.wait(1s);
  return is_asleep_;
}

void core::run(instant now) {
  if (is_preempted_) return;
  const wire_options& wire = host_.device.wire;
  host_.wire_.speed_mbps =
      static_cast<std::uint32_t>(wire.bytes_per_second * wire.reported_percent / 12'500'000);
  if (self.mesh != nullptr) self.mesh->doorbell_of(self.number).awake();
  costs_.skip_other_workers();
  const duration work_before = costs_.work();
  const duration overhead_before = costs_.overhead();
  const byte_counts bytes_before(self.broker.counts(), costs_);
  const std::uint64_t messages_before = self.broker.counts().out_msgs.value();
  clock_origin_ = now - (work_before + overhead_before) * host_.options.slowdown;
  host_.running_ = this;
  const bool is_busy = iterate(now);
  const instant end = host_.is_server ? local_time() : now + machine_interval;
  host_.running_ = nullptr;
  if (is_checking_build && host_.is_server && is_busy) verify_invariants();
  const duration work = costs_.work() - work_before;
  const duration length = work + costs_.overhead() - overhead_before;
  longest_iteration = std::max(longest_iteration, length);
  const duration for_bytes =
      byte_counts(self.broker.counts(), costs_).allowance_since(bytes_before);
  longest_iteration_apart_from_bytes =
      std::max(longest_iteration_apart_from_bytes, length - time_.costs.bound(for_bytes));
  const duration for_messages =
      static_cast<duration::rep>(self.broker.counts().out_msgs.value() - messages_before) *
      allowance_per_message;
  longest_iteration_apart_from_output = std::max(
      longest_iteration_apart_from_output, length - time_.costs.bound(for_bytes + for_messages));
  block_until(end);

  if (!is_busy && falls_asleep()) {
    spin_pause_ = {};
    wake_at(worker::next_deadline(self));
    if (self.port->link.has_queued()) wake_at(end + 1ms);
    return;
  }
  const bool is_spinning = host_.is_server && work == duration::zero();
  spin_pause_ = is_spinning ? std::min(2 * spin_pause_ + 100ns, spin_pause_max) : duration::zero();
  if (self.port->waits_for_wire()) spin_pause_ = std::min(spin_pause_, spin_pause_max / 4);
  if (is_spinning && self.mesh != nullptr) self.mesh->doorbell_of(self.number).going_to_sleep();
  wake_at(end + spin_pause_);
}

host::host(timeline& time, ethernet& network, const node_options& given,
           const worker::snapshot* first)
    : options(given),
      is_server(first != nullptr),
      device(time, network, given.wire, given.workers, queues_of(given)),
      first_snapshot_(is_server ? *first : default_snapshot()) {
  if (options.workers > 1) {
    if (options.lane_bytes == 0)
      lanes_.emplace(options.workers);
    else
      lanes_.emplace(options.workers, options.lane_bytes, options.detached_lane_bytes);
    frame_lanes_.emplace(options.workers, queues_of(options));
    if (options.line_transfer > duration::zero()) lines.emplace(*lanes_, options.line_transfer);
    if (options.places_by_load)
      flows.emplace(device.director, loads.emplace(options.workers),
                    steering::flow_table::options{
                        .workers = {0, options.workers, steering::flow_table::copying_percent_min},
                        .dialling_port_first = tcp::limits::ephemeral_port_first,
                        .clock = [&time] { return time.now(); }});
  }
  for (unsigned number = 0; number < options.workers; ++number)
    cores.emplace_back(time, *this, number);
}

host::~host() {
  if (cores.front().self.port) release();
}

void host::on_client_closed(const broker::client_identity& client,
                            broker::close_reason why) noexcept {
  close_reasons[{client.remote.address.octets.back(), client.remote.port}] = to_string(why);
}

std::string host::release() {
  for (core& each : cores) {
    each.dialer.reset();
    each.self.port.reset();
    each.self.http.reset();
  }
  for (int round = 0; round < 3; ++round)
    for (core& each : cores)
      static_cast<void>(each.steering ? each.steering->give_back() : each.queue.give_back());
  std::string left;
  const auto note = [&left](std::size_t count, const char* what) {
    if (count > 0) left += " " + std::to_string(count) + " " + what;
  };
  for (core& each : cores) {
    note(each.self.broker.sessions(), "sessions");
    note(each.self.broker.is_settled() ? 0 : 1, "unsettled worker");
    note(each.queue.frames().in_use(), "frames");
    note(each.self.memory.blocks_in_use(), "blocks");
    note(each.self.timers.armed() + each.self.port_timers.armed(), "timers");
  }
  return left;
}

}  // namespace wirebird::simulator
