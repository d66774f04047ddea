// What happens to the servers: time, commands of their main threads, faults and monitoring.
#include "tests/simulator/fuzzer/fuzzed_run.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/storage/storage_engine.hh"

namespace wirebird::simulator::fuzzer {

namespace {

/// The queue of commands to a worker has room for these and for lame duck mode.
constexpr unsigned reloads_max = 8;
/// An account's figure for the memory of replies lags behind a worker's figure by up to 4 KiB. In
/// addition, it can include two empty holders: the last removed one and the most recently used one.
constexpr std::size_t reply_step_bytes = 4096 + 2 * 128;

/// Reads each text, so that AddressSanitizer sees a view that has outlived its subscription.
class subscription_reader final : public broker::subscription_sink {
 public:
  void on_subscription(const broker::subscription_summary& one) noexcept override {
    text_.assign(one.subject).append(one.queue).append(one.sid).append(one.account);
  }

 private:
  std::string text_;
};

/// What the monitoring endpoints ask of a worker.
void read_statistics(worker::worker& self, instant) {
  broker::broker& of = self.broker;
  subscription_reader reader;
  for (std::size_t place = 0; place < of.places(); ++place) {
    const std::optional<broker::session_summary> found = of.summary(place);
    if (!found) continue;
    for (broker::subscription_walk walk; !of.list_subscriptions_of(found->id, walk, 64, reader);)
      continue;
  }
  for (of.begin_listing(); !of.list_subscriptions(64, reader);) continue;
  for (broker::cache_walk walk; !of.walk_some(walk, 4096);) continue;
  for (of.end_traffic_window(); !of.rank_some_clients(4);) continue;
}

}  // namespace

node& fuzzed_run::any_node(choices& draw) const {
  return sim_[draw.below(sim_.nodes.size())];
}

void fuzzed_run::pause(choices& draw) {
  const auto length = draw.among<duration>({1ms, 6ms, 30ms, 150ms, 1100ms, 3s, 12s, 3min});
  pass_time(has(feature::long_pauses) ? length : length % 151ms);
}

/// A link or an MQTT session cannot begin while the heap is full, and an MQTT client gets no more
/// than its Receive Maximum of messages until it acknowledges them.
void fuzzed_run::settle(choices&) {
  heap_.other_bytes = 0;
  // The charges of all nodes can fill the heap by themselves. That shortage must end too, because
  // it keeps links closed and stored MQTT messages in their stream.
  if (has(feature::small_memory)) heap_.empty_above_bytes = small_heap_bytes / 2;
  for (client* const each : all_clients_)
    if (auto* const device = dynamic_cast<mqtt_client*>(each); device && device->login.is_checked)
      device->resume_acknowledging();
  sim_.settle();
  if (engine_ != nullptr && engine_->has_lost_link() && !sim_[0].is_leaving()) {
    engine_->restart(1ms, 0);
    sim_.run(2ms);
    sim_.settle();
  }
  heap_.empty_above_bytes = SIZE_MAX;
}

/// Replaces the record of the server, of a user or of an account, and reloads one node or all.
void fuzzed_run::reload(choices& draw) {
  if (reloads_ == reloads_max) return;
  ++reloads_;
  const std::size_t changed = server_record + draw.below(first_operation_record - server_record);
  const unsigned left_out = draw.below(8);
  const unsigned low_bits = draw.byte();
  if (low_bits != 0) {
    setup_.records.at(changed) = random(low_bits << 8U | draw.byte()).next();
    waivers_.on_record_changed(changed);
  }
  reload_nodes([&](const node& each) {
    return left_out == 0 || left_out > sim_.nodes.size() || &each != &sim_[left_out - 1];
  });
}

void fuzzed_run::reload_nodes(const std::function<bool(const node&)>& is_chosen) {
  for (const auto& each : sim_.nodes) {
    if (each->is_leaving() || !is_chosen(*each)) continue;
    each->reload([this](broker::options& rules) {
      // A reload cannot change these.
      const broker::route_rules route = rules.route;
      setup_.configure(rules);
      rules.route = route;
    });
    waivers_.on_reloaded(*each);
  }
}

void fuzzed_run::stop_node(choices& draw) {
  node& chosen = any_node(draw);
  if (chosen.is_leaving()) return;
  switch (draw.below(4)) {
    case 0: return chosen.enter_lame_duck(5ms, 100ms);
    // Guarantee 9 needs 30 s, the shortest duration that the options allow.
    case 1: return chosen.enter_lame_duck(100ms, draw.one_in(4) ? 2s : 30s);
    case 2: return chosen.stop();
    default: return chosen.crash();
  }
}

void fuzzed_run::inject_fault(choices& draw) {
  node& at = any_node(draw);
  const unsigned kind = draw.below(8);
  const auto length = draw.among<duration>({200us, 3ms, 30ms, 300ms});
  if (length > 30ms) waivers_.on_long_pause();
  if (kind < 3) return at.freeze_worker(draw.below(at.options.workers), length);
  if (kind < 5 && sim_.nodes.size() > 1) return sim_.cut_link();
  if (engine_ == nullptr || sim_[0].is_leaving()) return at.freeze(length);
  if (kind == 5) return engine_->restart(length, 0);
  if (kind == 6) {
    engine_->delay = length;
    return;
  }
  engine_->fault = [next =
                        draw.among({storage_fault::lost_request, storage_fault::lost_response,
                                    storage_fault::unavailable})](const engine_message&) mutable {
    return std::exchange(next, storage_fault::none);
  };
}

/// Other accounts take this part of the heap's limit.
void fuzzed_run::fill_heap(choices& draw) {
  heap_.other_bytes =
      small_heap_bytes / 100 * draw.among<std::size_t>({0, 50, 80, 90, 97, 99, 101, 120});
  if (heap_.other_bytes > 0) waivers_.on_heap_shortage();
}

void fuzzed_run::monitor(choices& draw) {
  node& at = any_node(draw);
  const unsigned kind = draw.below(4);
  const std::uint64_t id = 1 + draw.below(16);
  for (core& each : at.machine().cores) {
    if (kind < 2)
      each.post(read_statistics);
    else if (kind == 2)
      each.post([id](worker::worker& self, instant now) { self.broker.ask_to_leave(id, now); });
    else if (has(feature::departures) && !at.options.hub && !sim_.nodes.back()->options.hub)
      each.post([id](worker::worker& self, instant now) { self.broker.kick(id, now); });
  }
}

std::uint64_t fuzzed_run::iterations() const {
  std::uint64_t sum = 0;
  for (const auto& one : sim_.nodes)
    for (const core& each : one->machine().cores) sum += each.costs().iterations.value();
  return sum;
}

fuzzed_run::gauges fuzzed_run::read_gauges(bool has_interest) const {
  gauges all;
  for (const auto& one : sim_.nodes) {
    const auto add = [&](const char* name, std::uint64_t value) {
      all[one->name + ": " + name] += value;
    };
    const accounts::account_table& table = *one->rules().account_table;
    for (accounts::account_id id = 0; id < table.size(); ++id) {
      add("connections of accounts", table.record(id).connections);
      add("steps of reply bytes",
          table.record(id).reply_bytes / (one->options.workers * reply_step_bytes + 1));
      if (has_interest) add("heap bytes of accounts", table.record(id).heap_bytes);
    }
    for (const core& each : one->machine().cores) {
      const broker::broker& of = each.self.broker;
      add("sessions", of.sessions());
      add("open sessions", of.open_sessions());
      add("arena blocks", each.self.memory.blocks_in_use());
      if (has_interest) add("subscriptions", of.subscriptions());
      if (has_interest) add("subscriptions of leaf nodes", of.leaf_subscriptions());
      for (std::size_t place = 0; place < of.account_places(); ++place) {
        const broker::account_summary account =
            of.account(place).value_or(broker::account_summary{});
        add("clients of accounts", account.clients);
        add("open responses", account.open_responses);
        if (has_interest) add("subscriptions of accounts", account.subscriptions);
      }
    }
  }
  return all;
}

}  // namespace wirebird::simulator::fuzzer
