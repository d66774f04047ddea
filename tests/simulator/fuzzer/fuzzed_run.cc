#include "tests/simulator/fuzzer/fuzzed_run.hh"

#include "dataplane/broker/options.hh"
#include "dataplane/mqtt/mqtt.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/scenarios/random_load.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>

namespace wirebird::simulator::fuzzer {

namespace {

// These bound the real time of an input.
constexpr std::size_t sent_bytes_max = std::size_t{3} << 20U;
constexpr std::size_t sent_messages_max = 1500;
constexpr std::uint64_t iterations_max = 20'000;

constexpr duration arena_wait_max = 1min;
/// "A few seconds after there is room again, the server gets the missing subscriptions by itself."
constexpr duration recovery_time_max = 10s;
/// A peer that is asked to repeat its interest begins within a second.
constexpr duration repetition_delay = 2s;

/// The longest time for which a server remembers the way back for a response.
constexpr duration reply_lifetime = 2min + 10s;
/// The MQTT module keeps and charges some memory for this long. A stop does not release it.
constexpr duration mqtt_cache_lifetime = 35s;

/// A known fault: before a PONG or a close, one iteration writes all values that wait for the
/// interval of a client. That is at most as many messages as the client has received.
duration time_to_flush_values(const simulation& world, const node& server) {
  std::map<const client*, std::size_t> received;
  std::size_t most = 0;
  for (const subscription& each : world.record.subscriptions)
    if (&each.owner->home == &server && each.owner->policy.interval != 0s)
      most = std::max(most, received[each.owner] += each.received + each.received_unrecorded);
  return static_cast<duration::rep>(most) * core::allowance_per_message;
}

/// Unlike the simulator's "short iterations", this rule allows for written and freed bytes. An
/// iteration gets the time of a flush only for as many values as it has written messages.
class short_iteration_rule final : public rule {
  std::string at_rest(const simulation& world) const override {
    for (const auto& each : world.nodes)
      for (const core& worker : each->machine().cores)
        if (worker.longest_iteration_apart_from_output > world.time.costs.bound(1ms) ||
            worker.longest_iteration_apart_from_bytes >
                world.time.costs.bound(1ms + time_to_flush_values(world, *each)))
          return "an iteration of " + each->name + " took " +
                 std::to_string(worker.longest_iteration_apart_from_bytes / 1us) +
                 " us apart from its bytes";
    return "";
  }
};

void play_load(choices kind, choices draw) {
  const auto play_one = kind.among(
      {&play_many_publishers, &play_burst_from_afar, &play_slow_uploads, &play_stepwise_reader});
  const modelled_heap heap;
  play_one(1 + kind.byte(), [&draw](std::size_t count) { return draw.below(count); });
}

}  // namespace

std::set<std::string> play(std::span<const std::uint8_t> input) {
  std::vector<std::uint64_t> records(std::min<std::size_t>(input.size() / 8, records_max));
  if (!records.empty()) std::memcpy(records.data(), input.data(), records.size() * 8);
  if (records.size() >= 3 && records[0] == load_marker) {
    play_load(choices(records[1]), choices(records[2]));
    return {};
  }
  fuzzed_run run(records);
  for (std::size_t i = first_operation_record; i < records.size(); ++i) run.perform(records[i]);
  run.finish();
  run.explain_failure();
  return run.waived_rules();
}

fuzzed_run::fuzzed_run(std::span<const std::uint64_t> records)
    : setup_(records), sim_(setup_.seed, setup_.nodes, setup_.accounts, setup_.machine) {
  for (const auto& each : sim_.nodes) heap_.add(*each->rules().account_table);
  choose_rules();
  if (setup_.has_engine()) engine_ = &sim_.keep<storage_engine>(sim_, 0U);
  // The engine repeats a stored message for which the MQTT module had no memory.
  if (has(feature::mqtt)) sim_.delivery_stall_max += mqtt::mqtt_rules().ack_wait;
  gauges_at_start_ = read_gauges(true);
}

/// The weights add up to at most 256.
std::span<const fuzzed_run::operation> fuzzed_run::operations() {
  using run = fuzzed_run;
  static constexpr std::array all{
      operation{"publish", 44, feature::always, &run::publish},
      operation{"subscribe", 36, feature::always, &run::subscribe},
      operation{"unsubscribe", 8, feature::always, &run::unsubscribe},
      operation{"ping", 8, feature::always, &run::ping},
      operation{"pause", 8, feature::always, &run::pause},
      operation{"settle", 3, feature::always, &run::settle},
      operation{"set a maximum", 8, feature::maximums, &run::set_maximum},
      operation{"request", 16, feature::requests, &run::request},
      operation{"publish a special message", 18, feature::special_messages, &run::publish_special},
      operation{"publish on many subjects", 3, feature::bursts, &run::publish_many_subjects},
      operation{"publish in parts", 4, feature::large_payloads, &run::publish_in_parts},
      operation{"subscribe many times", 4, feature::crowds, &run::subscribe_many},
      operation{"connect many clients", 1, feature::crowds, &run::connect_many},
      operation{"connect", 6, feature::connect_options, &run::connect},
      operation{"send another verb", 4, feature::connect_options, &run::send_other_verb},
      operation{"send bad input", 3, feature::bad_input, &run::send_bad_input},
      operation{"change the reading", 10, feature::stalls, &run::change_reading},
      operation{"leave", 6, feature::departures, &run::leave},
      operation{"call JetStream", 8, feature::jetstream, &run::call_jetstream},
      operation{"MQTT: connect", 5, feature::mqtt, &run::mqtt_connect},
      operation{"MQTT: subscribe", 12, feature::mqtt, &run::mqtt_subscribe},
      operation{"MQTT: publish", 14, feature::mqtt, &run::mqtt_publish},
      operation{"MQTT: misbehave", 4, feature::mqtt, &run::mqtt_misbehave},
      operation{"reload", 6, feature::reloads, &run::reload},
      operation{"stop a node", 2, feature::stops, &run::stop_node},
      operation{"inject a fault", 5, feature::faults, &run::inject_fault},
      operation{"fill the heap", 5, feature::small_memory, &run::fill_heap},
      operation{"monitor", 5, feature::monitoring, &run::monitor}};
  return all;
}

void fuzzed_run::perform(std::uint64_t record) {
  static const bool prints = std::getenv("WIREBIRD_TRACE") != nullptr;
  choices draw(record);
  unsigned kind = draw.byte();
  const auto pause = draw.among<duration>({0us, 0us, 0us, 0us, 0us, 20us, 200us, 3ms});
  for (const operation& each : operations()) {
    if (std::exchange(kind, kind - each.weight) >= each.weight) continue;
    if (!has(each.needs) || sim_.checks.has_failed()) return;
    if (prints) std::cout << (sim_.now() - timeline::start) / 1.0s << ' ' << each.name << '\n';
    (this->*each.perform)(draw);
    return pass_time(pause);
  }
}

/// The rules in this list need a scenario that is made for them. The others hold for every input,
/// apart from the waivers for single events.
void fuzzed_run::choose_rules() {
  for (const char* const each : {"short iterations", "light publishers", "no standstill"})
    sim_.checks.waive(each);
  sim_.checks.add("short iterations apart from bytes", std::make_unique<short_iteration_rule>());
}

void fuzzed_run::pass_time(duration length) {
  const instant begin = sim_.now();
  for (duration step = 1ms; sim_.now() - begin < length; step += step / 2) {
    sim_.run(std::min(step, begin + length - sim_.now()));
    if (iterations() > iterations_max) return;
  }
}

bool fuzzed_run::may_send(std::size_t bytes) {
  sent_bytes_ += bytes;
  return ++sent_messages_ <= sent_messages_max && sent_bytes_ <= sent_bytes_max;
}

std::size_t fuzzed_run::node_for(unsigned slot) const {
  const std::size_t count = sim_.nodes.size();
  for (std::size_t i = 0; i < count; ++i)
    if (!sim_[(slot + i) % count].is_leaving()) return (slot + i) % count;
  return 0;
}

client_options fuzzed_run::options_for(unsigned slot, std::size_t node) const {
  return {.user = setup_.user_name(slot % user_count),
          .worker = slot / 2 % sim_[node].options.workers};
}

void fuzzed_run::adopt(client& added, unsigned user) {
  added.may_be_closed = added.accepts_unrecorded = true;
  added.policy = setup_.policy_of(user);
  // The checker must expect no order between subjects, because a reload may set this policy.
  if (has(feature::reloads) && has(feature::policies))
    added.policy.policy = protocol::slow_consumer_policy::keep_last;
  all_clients_.push_back(&added);
}

/// A subscription with a maximum ends, because only its server knows how many messages it has left.
void fuzzed_run::end_shortages() {
  heap_.is_empty = true;
  for (client* const each : all_clients_) each->bytes_per_second = 0;
  for (subscription& each : sim_.record.subscriptions)
    if (each.max != 0 && !each.gone) static_cast<nats_client*>(each.owner)->unsubscribe(each);
  if (engine_ != nullptr) engine_->delay = {};
  reload_nodes([this](const node& each) { return waivers_.is_stale(each); });
  sim_.run(2ms);
  wait_for_recovery();
  // An MQTT session withholds messages until a call that a lost link has carried times out.
  if (has(feature::mqtt) && (has(feature::faults) || has(feature::stops)))
    sim_.run(mqtt::mqtt_rules().api_timeout);
  choices none(0);
  settle(none);
  // A link that waits for the arena is silent, but counts each retry. The wait has to end when the
  // server closes the connections that keep their input incomplete.
  const instant limit = sim_.now() + arena_wait_max;
  for (std::uint64_t retries = 0; retries < sim_.count("reads_paused_no_memory");) {
    retries = sim_.count("reads_paused_no_memory");
    if (sim_.now() > limit) return sim_.checks.fail("audit", "a connection still waits for memory");
    sim_.run(100ms);
    settle(none);
  }
}

void fuzzed_run::wait_for_recovery() {
  const auto is_refusing = [this] {
    return std::ranges::any_of(sim_.running_nodes(),
                               [](const node* each) { return has_refusing_link(*each); });
  };
  // The limit of a leaf connection lasts until the audit lifts it.
  const instant limit = sim_.now() + recovery_time_max;
  while (is_refusing() && sim_.now() < limit) sim_.run(1s);
  sim_.run(repetition_delay);
}

bool fuzzed_run::run_audit() {
  if (sim_.checks.has_failed()) return true;
  waivers_.on_unrecorded(">");
  const std::uint64_t evictions = sim_.count("slow_consumers_output_limit");
  audit_.emplace(sim_, setup_).publish();
  for (nats_client* const each : audit_->publishers()) {
    all_clients_.push_back(each);
    each->close();
  }
  // No reload enlarges an arena, which a client with hundreds of subscriptions can fill.
  const bool is_conclusive = setup_.has_limits
                                 ? !audit_->has_met_a_limit()
                                 : sim_.count("slow_consumers_output_limit") == evictions;
  if (is_conclusive) audit_->verify();
  audit_.reset();
  return is_conclusive;
}

void fuzzed_run::finish() {
  if (sim_.checks.has_failed()) return;
  choices none(0);
  settle(none);
  closes_.verify(all_clients_, sent_bytes_);
  end_shortages();
  while (!run_audit()) {
    if (std::exchange(setup_.has_limits, false)) reload_nodes([](const node&) { return true; });
    end_shortages();
  }
  closes_.verify(all_clients_, sent_bytes_);
  if (sim_.checks.has_failed()) return;
  for (client* const each : all_clients_) each->number % 2 == 0 ? each->close() : each->reset();
  sim_.settle();
  // A server keeps its own subscriptions for responses, and those of the MQTT module.
  expect_gauges(gauges_at_start_, sim_.nodes.size() == 1 && engine_ == nullptr, "last client");
  if (has(feature::mqtt)) sim_.run(mqtt_cache_lifetime);
  for (const auto& each : sim_.nodes) each->stop();
  sim_.run_until([this] { return std::ranges::all_of(sim_.nodes, &node::has_stopped); }, 10min);
  expect_gauges({}, !has(feature::mqtt) || !has(feature::stops), "stop");
}

void fuzzed_run::explain_failure() const {
  if (sim_.checks.has_failed()) print_counters(sim_);
}

void fuzzed_run::expect_gauges(gauges highest, bool has_interest, const std::string& event) {
  // A PING of a link holds a block until it is acknowledged, so one late reading is not enough.
  constexpr duration step_max = 5120ms;
  const instant limit = sim_.now() + reply_lifetime + 4 * step_max;
  for (duration step = 5ms;; step = std::min(2 * step, step_max)) {
    const gauges present = read_gauges(has_interest);
    const auto high = std::ranges::find_if(
        present, [&highest](const auto& each) { return each.second > highest[each.first]; });
    if (high == present.end()) return;
    if (sim_.now() > limit)
      return sim_.checks.fail(
          "gauges", high->first + " is " + std::to_string(high->second) + " after the " + event);
    sim_.run(step);
  }
}

}  // namespace wirebird::simulator::fuzzer
