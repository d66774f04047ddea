#include "perf/load/run/run.hh"

#include "perf/load/modes/modes.hh"
#include "perf/load/run/run_control.hh"
#include "perf/load/wire/client_set.hh"
#include "perf/load/wire/connection.hh"

#include <random>
#include <string_view>
#include <vector>

namespace wirebird::load {

namespace {

void dispatch(const options& settings, report& out) {
  if (settings.side == run_side::receivers && settings.mode != run_mode::request)
    return run_subscribers(settings, out);
  switch (settings.mode) {
    case run_mode::throughput: return run_throughput(settings, out);
    case run_mode::fanout:
      return settings.times_arrivals ? run_arrivals(settings, out) : run_throughput(settings, out);
    case run_mode::request: return run_request(settings, out);
    case run_mode::latency: return run_latency(settings, out);
    case run_mode::idle: return run_idle(settings, out);
    case run_mode::jitter: return run_jitter(settings, out);
    case run_mode::ticks:
    case run_mode::jobs:
    case run_mode::replies: return run_mixed(settings, out);
    case run_mode::quiet: return run_quiet(settings, out);
    case run_mode::verify: return run_verify(settings, out);
    case run_mode::stream:
    case run_mode::consume:
    case run_mode::kv:
    case run_mode::object: return run_jetstream(settings, out);
    case run_mode::report:
    case run_mode::compare: throw start_error("a comparison consists of several runs");
  }
}

void add_outages(const options& settings, report& out) {
  std::vector<server_address> used = settings.servers;
  if (!settings.spread) used.resize(1);
  if (settings.publish_to) used.push_back(*settings.publish_to);
  for (const server_address& each : used)
    if (const auto outage = outage_of(settings, each))
      out.add_cause("the server at " + each.text() + " " + *outage + " during the run");
}

void add_conditions(const server_conditions& reported, report& out) {
  if (reported.workers > 0) out.add("server_workers", reported.workers);
  if (!reported.idle.empty()) out.add("server_idle", reported.idle);
  if (reported.is_durable) out.add("server_durable", *reported.is_durable ? "yes" : "no");
  if (!reported.sync_interval.empty()) out.add("server_sync_interval", reported.sync_interval);
}

/// The other side is in another process.
void drop_other_side(options& settings) {
  if (settings.side == run_side::senders) settings.subscribers = settings.responders = 0;
  if (settings.side == run_side::receivers) settings.publishers = settings.requesters = 0;
}

}  // namespace

report run_once(options settings) {
  drop_other_side(settings);
  std::random_device source;
  settings.run_key = std::uint64_t{source()} << 32U | source();
  report findings;
  try {
    dispatch(settings, findings);
  } catch (const connect_error& error) {
    // The user's permissions may name the queue groups.
    if (std::string_view(error.what()).find("using queue") == std::string_view::npos) throw;
    settings.has_plain_queues = true;
    dispatch(settings, findings);
  }
  report out;
  out.add("mode", name_of(settings.mode));
  if (settings.mode != run_mode::jitter) {
    const protocol::server_info& info = the_wire().first_info();
    out.add("server", settings.server().text());
    const server_conditions* const reported = conditions_of(info.server_id, settings.conditions);
    out.add("server_program", excerpt_of(program_of(info, reported)));
    out.add("server_name", excerpt_of(info.server_name));
    out.add("server_version", excerpt_of(info.version));
    if (reported != nullptr)
      add_conditions(*reported, out);
    else if (!settings.conditions.empty() && !settings.is_round)
      settings.control->note("no port of --monitor belongs to " + settings.server().text());
    // The phases of verify connect anew, and a faulty NIC could pass for a dead server.
    if (findings.failed() && settings.mode != run_mode::verify) add_outages(settings, findings);
  }
  findings.prepend_figures(out);
  return findings;
}

std::optional<std::string> outage_of(const options& settings, const server_address& server) {
  try {
    connection(server.host, server.port).set_up("", settings.login);
  } catch (const connect_error& error) {
    if (error.kind == client::cause::timeout) return "has stopped answering";
    if (error.kind == client::cause::unreachable || error.kind == client::cause::ended)
      return "has died or was stopped";
  } catch (const std::runtime_error&) {
    // The run's own faults say more than an error of this further connection.
  }
  return std::nullopt;
}

std::string program_of(const protocol::server_info& info, const server_conditions* reported) {
  if (reported != nullptr && !reported->wirebird_version.empty())
    return "Wirebird " + reported->wirebird_version;
  // In place of the version of Go, Wirebird names its own. Up to 0.8.0, it says "none".
  constexpr std::string_view own_prefix = "wirebird-";
  if (info.go.starts_with(own_prefix)) return "Wirebird " + info.go.substr(own_prefix.size());
  if (info.go == "none") return "Wirebird";
  return (info.go.starts_with("go") ? "nats-server " : "NATS server ") + info.version;
}

}  // namespace wirebird::load
