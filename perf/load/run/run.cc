#include "perf/load/run/run.hh"

#include "perf/load/modes/modes.hh"
#include "perf/load/wire/client_set.hh"
#include "perf/load/wire/connection.hh"

#include <random>
#include <string_view>
#include <vector>

namespace wirebird::load {

namespace {

void dispatch(const options& settings, report& out) {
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
    case run_mode::kv: return run_jetstream(settings, out);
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

}  // namespace

report run_once(options settings) {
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
    out.add("server_program", excerpt_of(program_of(info)));
    out.add("server_name", excerpt_of(info.server_name));
    out.add("server_version", excerpt_of(info.version));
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

std::string program_of(const protocol::server_info& info) {
  if (!info.wirebird_version.empty()) return "Wirebird " + info.wirebird_version;
  return (info.go.starts_with("go") ? "nats-server " : "NATS server ") + info.version;
}

}  // namespace wirebird::load
