#include "perf/load/comparison/plan.hh"

#include "perf/load/comparison/texts.hh"

#include <algorithm>
#include <format>
#include <utility>

namespace wirebird::load {

namespace {

/// The built-in loads in a closed loop show no service times, which would never be ranked.
std::vector<row_figure> figures_of(const planned_load& load, const options& run) {
  using enum row_figure;
  if (load.mode == run_mode::jitter) return {longest_pause};
  if (load.mode == run_mode::verify) return {run_time};
  if (load.mode == run_mode::idle) return {};
  if (load.is_fanout()) return {first_arrival, median_arrival, last_arrival};
  std::vector<row_figure> figures;
  if (load.mode == run_mode::quiet ? run.publishers > 0 : load.rate == 0)
    figures.push_back(per_second);
  if (load.rate > 0)
    figures.insert(figures.end(), {median, p99});
  else if (load.is_own && (bit(load.mode) & pacing) != 0)
    figures.insert(figures.end(), {service_median, service_p99});
  return figures;
}

planned_load completed(planned_load load, options run, const options& comparison) {
  load.command = safe_text(run.shown_load, {});
  load.mode = run.mode;
  run.is_round = true;
  run.is_ladder_step = load.is_ladder_step();
  if (load.is_fanout()) {
    run.times_arrivals = true;
    // A message to 1,000 subscribers takes a slow server 10 ms, and the generator as long to read.
    run.rate = 25;
  }
  load.rate = run.rate;
  load.figures = figures_of(load, run);
  if (!comparison.server_pids.empty() || !comparison.compared_pids.empty())
    load.figures.push_back(row_figure::cpu_time);
  if (load.is_jetstream()) {
    const bool only_gets = (bit(load.mode) & putting) != 0 && run.jetstream.puts_percent == 0;
    load.jetstream_clients = run.jetstream.clients;
    load.writes_to_disk = !run.jetstream.is_in_memory && !only_gets;
  }
  load.settings = std::make_shared<const options>(std::move(run));
  return load;
}

planned_load own_load(const options& run, std::size_t number, const options& comparison) {
  return completed({.id = "own-" + std::to_string(number),
                    .title = safe_text(run.shown_load, {}),
                    .is_own = true},
                   run, comparison);
}

/// Each has a closed loop for its rate, and a fixed rate for its latency. The rates are the same
/// for all servers, and far below what one of them sustains unless it syncs each message alone.
void add_jetstream_loads(const options& settings, std::vector<planned_load>& loads) {
  const auto add = [&](const std::string& id, const std::string& title, const std::string& command,
                       const char* closed_loop_options, int rate) {
    loads.push_back(built_in_load(settings, id, title, command + closed_loop_options));
    loads.push_back(built_in_load(settings, id, title, std::format("{} --rate {}", command, rate)));
    loads.back().pace = " at " + rounded_text(rate, quantity_kind::rate) + "/s";
  };
  const auto add_waiting = [&](const char* id, const char* calls, const char* command,
                               std::uint32_t clients, int rate) {
    add(std::format("{}-{}", id, clients),
        std::format("{} by {}", calls, counted_text(clients, "client")),
        std::format("{} --clients {}", command, clients), "", rate);
  };
  add_waiting("publish", "publishes", "stream", 1, 1000);
  add_waiting("publish", "publishes", "stream", 16, 4000);
  add_waiting("publish", "publishes", "stream", 100, 10'000);
  // nats.go allows 4,000 asynchronous publishes, and its Consume() overlaps two fetches.
  add("publish-bulk", "bulk publishes", "stream", " --pending 4000", 20'000);
  add("pull-bulk", "bulk pulls", "consume", " --pending 2", 20'000);
  add_waiting("get", "gets", "kv --puts 0 --keys 1000", 1, 1000);
  add_waiting("get", "gets", "kv --puts 0 --keys 1000", 100, 10'000);
}

}  // namespace

planned_load built_in_load(const options& comparison, const std::string& id,
                           const std::string& title, const std::string& command) {
  return completed({.id = id, .title = title}, parse_load(comparison, command), comparison);
}

std::vector<planned_load> plan_loads(const options& settings, std::size_t addresses_max) {
  if (settings.mode != run_mode::compare) return {own_load(settings, 1, settings)};
  std::vector<planned_load> loads;
  loads.reserve(settings.own_loads.size());
  for (const options& each : settings.own_loads)
    loads.push_back(own_load(each, loads.size() + 1, settings));
  const auto includes = [&settings](const char* group) {
    return (settings.loads.empty() && settings.own_loads.empty()) ||
           std::ranges::count(settings.loads, group) > 0;
  };
  const auto add = [&](const std::string& id, const std::string& title,
                       const std::string& command) {
    loads.push_back(built_in_load(settings, id, title, command));
  };
  const std::size_t clients = std::max<std::size_t>(settings.threads, addresses_max);
  const std::string pairs =
      clients > 1 ? std::format(" --publishers {0} --subscribers {0} --subjects {0}", clients) : "";
  if (includes("mixed")) {
    const std::string publishers = clients > 8 ? std::format(" --publishers {}", clients) : "";
    add("ticks", "ticks: 5,000 subjects", "ticks" + publishers);
    add("jobs", "jobs: queue groups", "jobs" + publishers);
    add("replies", "replies: new subjects", "replies" + publishers);
  }
  if (includes("request")) add("request", "requests of 100 clients", "request --requesters 100");
  for (const int size : {16, 128, 1024, 8192, 65'536}) {
    if (!includes("payload")) break;
    add(std::format("payload-{}", size),
        size < 1024 ? std::format("payload of {} B", size)
                    : std::format("payload of {} KiB", size / 1024),
        std::format("throughput --size {}{}", size, pairs));
  }
  for (const int thousands : {1, 10, 30, 100, 300, 1000, 3000, 10'000, 30'000, 100'000}) {
    if (!includes("latency")) break;
    const int rate = 1000 * thousands;
    add(std::format("latency-{}", rate),
        "latency at " + rounded_text(rate, quantity_kind::rate) + "/s",
        std::format("latency --rate {}{}", rate, pairs));
  }
  if (includes("fanout")) add("fanout-1000", "fan-out to 1,000", "fanout");
  if (std::ranges::count(settings.loads, "jetstream") > 0) add_jetstream_loads(settings, loads);
  return loads;
}

run_times plan_times(const options& settings, const std::vector<planned_load>& loads) {
  constexpr double wanted_seconds = 180;
  constexpr double set_up_seconds = 0.1;
  constexpr double fanout_logins_seconds = 0.5;
  constexpr double usual_top_rate = 3e6;  // where the ladder ends is not known yet
  // For 250 ms after its login, Wirebird serves a connection as a quiet one.
  constexpr double warm_up_seconds = 0.27;
  // The 99th percentile of the ladder's first step needs 300 messages.
  constexpr double shortest_seconds = 0.32;
  // A JetStream load takes about as long again to fill its stream, or to read it back.
  const auto steps_of = [](const planned_load& each) {
    return each.is_jetstream() ? 2 : each.is_ladder_step() && each.rate > usual_top_rate ? 0 : 1;
  };
  const auto servers = static_cast<double>(std::max<std::size_t>(settings.compared_urls.size(), 1));
  const double turns = settings.rounds * servers;
  double runs = 0;
  for (const planned_load& each : loads) runs += steps_of(each) * turns;
  const bool has_fanout = std::ranges::any_of(loads, &planned_load::is_fanout);
  const double set_up = runs * set_up_seconds + (has_fanout ? turns * fanout_logins_seconds : 0);
  double duration = seconds_of(settings.duration);
  if (settings.duration == 0)
    duration =
        std::clamp((wanted_seconds - set_up) / runs - warm_up_seconds, shortest_seconds, 2.0);
  const double warm_up =
      settings.warm_up < 0 ? std::min(warm_up_seconds, duration) : seconds_of(settings.warm_up);
  run_times times{static_cast<nanoseconds>(warm_up * 1e9), static_cast<nanoseconds>(duration * 1e9),
                  set_up};
  for (const planned_load& each : loads) {
    const options run = options_for(each, times, settings);
    times.total_seconds += steps_of(each) * turns * seconds_of(run.warm_up + run.duration);
  }
  return times;
}

options options_for(const planned_load& load, const run_times& times, const options& server) {
  options run = *load.settings;
  if (run.duration == 0) run.duration = times.duration;
  if (run.warm_up < 0) run.warm_up = times.warm_up;
  run.servers = server.servers;
  run.inbox_prefix = server.inbox_prefix;
  run.spread = server.spread;
  run.node_counts = server.node_counts;
  run.server_pids = server.server_pids;
  run.control = server.control;
  // With --on-leader, the clients of a comparison go to one of the nodes.
  if (run.jetstream.is_on_leader) run.spread = false;
  return run;
}

}  // namespace wirebird::load
