// The rules about one server: its workers, network, storage engine and slow clients.
#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::control::findings {

namespace {

using boost::json::value;

void judge_workers(observations& out, const node_report& of, counter_rises& rises,
                   tier::moment now) {
  constexpr std::size_t workers_max = 1024;  // bounds the counters that a peer can make us keep
  if (const std::uint64_t stalled = number_at(of.status, "/stalled_workers"); stalled > 0)
    out.add("worker_stalled", of.node)
        << "Node " << its_node() << " has " << plural(stalled, "stalled worker") << ".";
  const value& imbalance = json_at(of.status, "/imbalance");
  const std::uint64_t saturated = number_at(imbalance, "/saturated_worker");
  bool is_by_routes = false;
  const boost::json::array& counts = list_at(of.status, "/route_saturations");
  for (std::size_t worker = 0; worker < std::min(counts.size(), workers_max); ++worker) {
    const std::string number = std::to_string(worker);
    if (!rises.has_risen("routes " + number, number_at(counts[worker]), now)) continue;
    is_by_routes = is_by_routes || worker == saturated;
    out.add("routes_saturate_worker", of.node, number).about("worker", worker)
        << "Routes have saturated worker " << number << " on " << its_node()
        << " in the last minute.";
  }
  if (!imbalance.is_object() || is_by_routes) return;
  const std::uint64_t idle = number_at(imbalance, "/idle_workers");
  out.add("worker_saturated", of.node).about("worker", saturated)
      << "Worker " << std::to_string(saturated) << " on " << its_node() << " is saturated while "
      << plural(idle, "worker") << (idle == 1 ? " is" : " are") << " idle.";
}

void judge_packet_loss(observations& out, const node_report& of) {
  const boost::json::array& lossy = list_at(of.status, "/lossy_clients");
  for (const value& each : lossy) {
    const double incoming = real_at(each, "/behind_gap_percent");
    const double outgoing = real_at(each, "/retransmitted_percent");
    finding& one = out.add("packet_loss", of.node, std::to_string(number_at(each, "/cid")));
    one << name_client(one, each) << " (" << name_at(each, "/ip") << ") on " << its_node()
        << " loses packets: ";
    if (incoming > 0) one << percent_text(incoming) << " of its data arrives behind a gap";
    if (incoming > 0 && outgoing > 0) one << ", and ";
    if (outgoing > 0) one << percent_text(outgoing) << " of the data for it is retransmitted";
    one << ".";
  }
  if (const std::uint64_t total = number_at(of.status, "/total_lossy_clients");
      total > lossy.size())
    out.omitted[{"packet_loss", of.node.id}] = total - lossy.size();
}

void judge_network(observations& out, const node_report& of) {
  if (const value& overflow = json_at(of.status, "/ring_overflow"); overflow.is_object()) {
    const std::uint64_t worker = number_at(overflow, "/worker");
    out.add("ring_overflow", of.node).about("worker", worker)
        << "The receive ring of worker " << std::to_string(worker) << " on " << its_node()
        << " overflows: the NIC has just dropped "
        << plural(number_at(overflow, "/dropped_frames"), "frame") << ".";
  }
  for (const value& each : list_at(of.status, "/silent_gateways")) {
    const std::string ip = name_at(each, "/ip");
    const std::string device = name_at(each, "/device");
    out.add("ip_gateway_silent", of.node, (ip + ' ').append(device))
            .about("ip", ip)
            .about("device", device)
            .since(read_time(name_at(each, "/since")))
        << "Gateway " << ip << " of " << its_node() << " has not answered on " << device << ".";
  }
  for (const value& each : list_at(of.status, "/unjoined_links"))
    out.add("bond_member_unjoined", of.node, name_at(each)).about("device", name_at(each))
        << "NIC " << name_at(each) << " of " << its_node()
        << " has a link but has not joined its bond.";
  judge_packet_loss(out, of);
}

void judge_cluster(observations& out, const node_report& of) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> links{
      {{"route", "route"},
       {"gateway", "gateway"},
       {"leaf", "leaf connection"},
       {"engine", "storage engine link"}}};
  for (const auto& [key, noun] : links)
    if (const std::uint64_t count =
            number_at(of.status, "/links_with_refused_interest/" + std::string(key));
        count > 0)
      out.add("interest_refused", of.node, key).about("link", key)
          << "Node " << its_node() << " has ignored subscriptions on " << plural(count, noun)
          << ", so " << (key == "engine" ? "streams and consumers" : "subscribers on other servers")
          << " can miss messages.";
  for (const value& each : list_at(of.status, "/warnings"))
    out.add("cluster_misconfigured", of.node, name_at(each))
        << its_node() << ": " << text_at(each) << ".";
  for (const value& each : list_at(of.status, "/discovery"))
    if (const std::string source = name_at(each, "/source"); !name_at(each, "/error").empty())
      out.add("discovery_failing", of.node, source).about("source", source)
          << "Discovery on " << its_node() << " fails: " << source << ": "
          << name_at(each, "/error");
}

void judge_engine(observations& out, const node_report& of) {
  const value& engine = json_at(of.status, "/engine");
  if (!engine.is_object()) return;
  const auto add = [&](known_kind what, std::string_view rest) {
    out.add(what, of.node) << "The storage engine of " << its_node() << rest;
  };
  if (!flag_at(engine, "/ready"))
    add("engine_down", " is not running, or is still recovering its streams.");
  else if (flag_at(engine, "/silent"))
    add("engine_silent", " does not answer.");
  else if (flag_at(engine, "/disk_full"))
    add("disk_full", " has a full disk, and refuses messages.");
}

void judge_readers(observations& out, const node_report& of, counter_rises& rises,
                   tier::moment now) {
  const auto began = [&now](const value& row, std::string_view path) {
    return now.wall_ns - std::int64_t{number_at<std::uint32_t>(row, path)} * 1'000'000;
  };
  for (const value& each : list_at(of.status, "/stalling_subscribers")) {
    finding& one = out.add("publishers_stalled", of.node, std::to_string(number_at(each, "/cid")));
    one.since(began(each, "/stalled_ms"))
        << name_client(one, each) << " on " << its_node()
        << " reads slowly and has stalled its publishers for "
        << span_text(number_at(each, "/stalled_ms") / 1000) << ".";
  }
  const boost::json::array& closed = list_at(of.status, "/closed_slow_consumers");
  for (const value& each : closed) {
    finding& one = out.add("slow_consumer", of.node, std::to_string(number_at(each, "/cid")));
    one.since(began(each, "/age_ms")) << name_client(one, each);
    if (const std::string ip = name_at(each, "/ip"); !ip.empty()) one << " (" << ip << ")";
    one << " on " << its_node() << " was closed as a slow consumer: " << name_at(each, "/reason")
        << ".";
  }
  // A nats-server has only the counter, and so has a slow link.
  const bool has_had_one = rises.has_risen("slow", of.slow_consumers, now);
  if (!closed.empty())
    rises.dismiss("slow");
  else if (has_had_one)
    out.add("slow_consumer", of.node)
        << its_node() << " has had a slow consumer in the last minute.";
  if (of.status.is_object() &&
      rises.has_risen("dropped", number_at(of.status, "/dropped_msgs"), now))
    out.add("messages_dropped", of.node)
        << its_node() << " has dropped messages in the last minute.";
}

}  // namespace

bool counter_rises::has_risen(const std::string& name, std::uint64_t count, tier::moment now) {
  constexpr std::chrono::nanoseconds recent(recent_ns);
  const auto [found, is_new] = counters_.try_emplace(name);
  counter& one = found->second;
  // After a longer gap between two readings, the rise may be old.
  if (!is_new && count > one.value && now.steady - one.read_at < recent) {
    one.is_risen = true;
    one.risen_at = now.steady;
  }
  one.value = count;
  one.read_at = now.steady;
  return one.is_risen && now.steady - one.risen_at < recent;
}

void judge_node(observations& out, const node_report& of, counter_rises& rises, tier::moment now) {
  judge_workers(out, of, rises, now);
  judge_network(out, of);
  judge_cluster(out, of);
  judge_engine(out, of);
  judge_readers(out, of, rises, now);
}

}  // namespace wirebird::control::findings
