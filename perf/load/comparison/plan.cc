#include "perf/load/comparison/plan.hh"

#include "perf/load/comparison/texts.hh"

#include <algorithm>

namespace wirebird::load {

namespace {

void add_jetstream_loads(std::vector<planned_load>& loads) {
  const auto add_waiting = [&loads](const std::string& id, const std::string& calls, run_mode mode,
                                    std::uint32_t clients) {
    loads.push_back({.id = id + "-" + std::to_string(clients),
                     .title = calls + " by " + counted_text(clients, "client"),
                     .mode = mode,
                     .waiting_clients = clients});
  };
  for (const std::uint32_t clients : {1U, 16U, 100U})
    add_waiting("publish", "publishes", run_mode::stream, clients);
  loads.push_back({"publish-bulk", "bulk publishes", run_mode::stream});
  loads.push_back({"pull-bulk", "bulk pulls", run_mode::consume});
  for (const std::uint32_t clients : {1U, 100U}) add_waiting("get", "gets", run_mode::kv, clients);
}

void set_jetstream_clients(const planned_load& load, jetstream_options& into) {
  into.clients = load.jetstream_clients();
  // nats.go allows 4,000 asynchronous publishes, and its Consume() overlaps two fetches.
  into.pending = load.waiting_clients > 0 ? 1 : load.mode == run_mode::stream ? 4000 : 2;
  into.puts_percent = 0;
  into.keys = 1000;
}

}  // namespace

std::vector<planned_load> plan_loads(const options& settings) {
  const auto includes = [&settings](const char* group) {
    return settings.loads.empty() || std::ranges::count(settings.loads, group) > 0;
  };
  std::vector<planned_load> loads;
  if (includes("mixed")) {
    loads.push_back({"ticks", "ticks: 5,000 subjects", run_mode::ticks});
    loads.push_back({"jobs", "jobs: queue groups", run_mode::jobs});
    loads.push_back({"replies", "replies: new subjects", run_mode::replies});
  }
  if (includes("request"))
    loads.push_back({"request", "requests of 100 clients", run_mode::request});
  for (const std::size_t size : {16U, 128U, 1024U, 8192U, 65'536U}) {
    if (!includes("payload")) break;
    const std::string text =
        size < 1024 ? std::to_string(size) + " B" : std::to_string(size / 1024) + " KiB";
    loads.push_back(
        {"payload-" + std::to_string(size), "payload of " + text, run_mode::throughput, size});
  }
  for (const int thousands : {1, 10, 30, 100, 300, 1000, 3000, 10'000, 30'000, 100'000}) {
    if (!includes("latency")) break;
    const double rate = 1000.0 * thousands;
    loads.push_back({"latency-" + std::to_string(1000 * thousands),
                     "latency at " + rounded_text(rate, quantity_kind::rate) + "/s",
                     run_mode::latency, 128, rate});
  }
  if (includes("fanout")) loads.push_back({"fanout-1000", "fan-out to 1,000", run_mode::fanout});
  if (settings.uses_jetstream()) add_jetstream_loads(loads);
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
  const auto steps =
      std::ranges::count_if(loads,
                            [](const planned_load& each) { return each.rate <= usual_top_rate; }) +
      std::ranges::count_if(loads, &planned_load::is_jetstream);
  const bool has_fanout = std::ranges::any_of(loads, &planned_load::is_fanout);
  const double turns = settings.rounds * static_cast<double>(settings.compared_urls.size());
  const double runs = static_cast<double>(steps) * turns;
  const double set_up = runs * set_up_seconds + (has_fanout ? turns * fanout_logins_seconds : 0);
  double duration = seconds_of(settings.duration);
  if (settings.duration == 0)
    duration =
        std::clamp((wanted_seconds - set_up) / runs - warm_up_seconds, shortest_seconds, 2.0);
  const double warm_up =
      settings.warm_up < 0 ? std::min(warm_up_seconds, duration) : seconds_of(settings.warm_up);
  return {static_cast<nanoseconds>(warm_up * 1e9), static_cast<nanoseconds>(duration * 1e9),
          set_up + runs * (warm_up + duration)};
}

options options_for(const planned_load& load, const run_times& times, options server,
                    std::size_t addresses_max) {
  const std::uint32_t clients = std::max(server.threads, static_cast<std::uint32_t>(addresses_max));
  server.mode = load.mode;
  server.size_bytes = load.size_bytes;
  server.warm_up = times.warm_up;
  server.duration = times.duration;
  if (load.is_jetstream()) {
    set_jetstream_clients(load, server.jetstream);
  } else if (load.mode == run_mode::request) {
    server.requesters = 100;
  } else if (load.is_fanout()) {
    server.subscribers = 1000;
    server.times_arrivals = true;
  } else if (load.mode == run_mode::throughput || load.is_ladder_step()) {
    server.publishers = server.subscribers = server.subjects = clients;
  } else {
    server.publishers = std::max(8U, clients);
  }
  if (load.is_ladder_step()) {
    server.rate = load.rate;
    server.may_saturate = true;
  }
  return server;
}

}  // namespace wirebird::load
