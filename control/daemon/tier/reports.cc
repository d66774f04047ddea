#include "control/daemon/tier/reports.hh"

#include "control/common/networks.hh"
#include "control/daemon/tier/down_links.hh"
#include "protocol/json_access.hh"
#include "protocol/plane/traffic_layout.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control::tier {

namespace {

namespace json = boost::json;

/// Longer documents are left out, which bounds the roster's memory.
constexpr std::size_t member_bytes_max = 128 * 1024;
constexpr std::size_t findings_bytes_max = 4 * member_bytes_max;
constexpr std::size_t counted_links_max = 256;

void keep(node& in, const std::string& key, const json::value& value) {
  std::string document = json::serialize(value);
  if (!value.is_null() && document.size() <= member_bytes_max)
    in.members[key] = std::move(document);
}

double seconds_between(moment before, moment now) {
  return std::chrono::duration<double>(now.steady - before.steady).count();
}

std::uint64_t increase(std::uint64_t before, std::uint64_t now) {
  return now - std::min(now, before);
}

std::uint64_t rate(std::uint64_t added, double seconds) {
  constexpr double rate_max = 1e18;  // fits the result
  return static_cast<std::uint64_t>(
      std::min(std::round(static_cast<double>(added) / std::max(seconds, 0.1)), rate_max));
}

traffic_counts::counts counts_in(const json::value& of, const std::string& received = "/received",
                                 const std::string& sent = "/sent") {
  return {number_at(of, received + "/msgs"), number_at(of, received + "/bytes"),
          number_at(of, sent + "/msgs"), number_at(of, sent + "/bytes")};
}

/// An older nats-server counts clients and links together.
traffic_counts counts_of_statsz(const json::value& statsz, moment now) {
  if (json_at(statsz, "/received_from_clients").is_object())
    return {counts_in(statsz, "/received_from_clients", "/sent_to_clients"), {}, now};
  traffic_counts counts{counts_in(statsz), {}, now};
  for (const auto& [list, id] : {std::pair("/routes", "/rid"), std::pair("/gateways", "/gwid")})
    for (const json::value& each : list_at(statsz, list))
      if (counts.links.size() < counted_links_max)
        counts.links[id + std::to_string(number_at(each, id))] = counts_in(each);
  return counts;
}

void add_point(node& of, const json::value& statsz, moment now) {
  const double seconds = of.counts ? seconds_between(of.counts->time, now) : 0;
  if (of.counts && seconds < 0.5) return;
  std::optional<traffic_counts> before = std::exchange(of.counts, counts_of_statsz(statsz, now));
  if (!before) return;
  history_point point{.time_ms = now.wall_ns / 1'000'000};
  json::object rates;
  for (std::size_t i = 0; i < before->total.size(); ++i) {
    std::uint64_t added = increase(before->total[i], of.counts->total[i]);
    for (const auto& [id, counts] : of.counts->links)
      added -= std::min(added, increase(before->links[id][i], counts[i]));
    rates[history_point::names[i]] = point.values[i] = rate(added, seconds);
  }
  point.values[history_point::connections] = number_at(statsz, "/connections");
  point.values[history_point::subscriptions] = number_at(statsz, "/subscriptions");
  keep(of, "rates", rates);
  if (of.history.size() == protocol::plane::history_rows) of.history.pop_front();
  of.history.push_back(point);
}

void read_statsz(node& of, const json::value& statsz, moment now) {
  for (const std::string key :
       {"start", "connections", "subscriptions", "cpu", "mem", "slow_consumers"})
    keep(of, key, json_at(statsz, '/' + key));
  if (!of.has_insight()) add_point(of, statsz, now);
}

void read_varz(node& of, const json::value& varz) {
  const bool is_wirebird = json_at(varz, "/wirebird").is_object();
  of.kind = is_wirebird ? "wirebird" : "nats-server";
  of.version = name_at(varz, is_wirebird ? "/wirebird/version" : "/version");
  const bool has_port = number_at(varz, "/http_port") != 0 || number_at(varz, "/https_port") != 0;
  const std::string host = name_at(varz, "/http_host");
  of.access.is_known = true;
  of.access.is_public = has_port && !is_loopback(host.empty() ? name_at(varz, "/host") : host);
  // `host` and `port` may be those of client_advertise, which all nodes behind a balancer share.
  const bool has_own_address = json_at(varz, "/wirebird/listen_port").is_number();
  std::string listening = name_at(varz, has_own_address ? "/wirebird/listen_host" : "/host");
  of.port = number_at(varz, has_own_address ? "/wirebird/listen_port" : "/port");
  if (!listening.empty() && listening != "0.0.0.0" && listening != "::")
    of.host = std::move(listening);
  if (!is_wirebird) of.access.allowed.emplace();
  keep(of, "jetstream",
       json_at(varz, "/jetstream/config").is_object() ||
           json_at(varz, "/wirebird/engine").is_object());
}

void read_nodez(node& of, json::value nodez) {
  if (!json_at(nodez, "/monitor_allow").is_array()) return;
  of.access.allowed.emplace();
  of.access.needs_login = json_at(nodez, "/monitor_login_allow").is_array();
  const char* const list = of.access.needs_login ? "/monitor_login_allow" : "/monitor_allow";
  for (const json::value& each : list_at(nodez, list)) of.access.allowed->push_back(name_at(each));
  nodez.get_object().erase("monitor_allow");
  nodez.get_object().erase("monitor_login_allow");
  const json::value& findings = json_at(nodez, "/findings");
  of.findings = findings.is_object() ? json::serialize(findings) : "";
  if (of.findings.size() > findings_bytes_max) of.findings.clear();
  nodez.get_object().erase("findings");
  of.serves_streamz = json_at(nodez, "/engine").is_object();
  keep(of, "status", nodez);
}

/// Collects one server's links of one kind.
class link_reader {
 public:
  link_reader(roster& all, node& of, std::string kind, moment now)
      : all_(all), of_(of), kind_(std::move(kind)), report_{{}, now} {
    for (const auto& [id, each] : all.nodes()) {
      if (!each.is_server || each.is_gone()) continue;
      servers_.emplace(each.name, &each);
      clusters_.insert(each.cluster);
    }
  }

  void read_routez(const json::value& routez) {
    for (const json::value& each : list_at(routez, "/routes")) {
      const std::string id = name_at(each, "/remote_id");
      all_.on_route_address(id, name_at(each, "/ip"));
      add(all_.find(id), each);
    }
  }

  void read_leafz(const json::value& leafz) {
    for (const json::value& each : list_at(leafz, "/leafs")) {
      std::string name = name_at(each, "/name");
      if (name.empty()) name = name_at(each, "/ip");
      const char* const kind = flag_at(each, "/is_spoke") ? "hub" : "leaf";
      add(peer({.id = "leaf:" + name, .name = name, .kind = kind}), each);
    }
  }

  void read_gatewayz(const json::value& gatewayz) {
    for (const char* direction : {"/outbound_gateways", "/inbound_gateways"}) {
      if (!json_at(gatewayz, direction).is_object()) continue;
      for (const auto& each : json_at(gatewayz, direction).get_object()) {
        const std::string cluster(each.key().substr(0, json_name_bytes_max));
        if (each.value().is_object()) add_gateway(cluster, each.value());
        for (const json::value& one : list_at(each.value())) add_gateway(cluster, one);
      }
    }
  }

  void finish() {
    link_report& before = of_.links[kind_];
    const double seconds = seconds_between(before.time, report_.time);
    for (auto& [id, link] : report_.by_peer) {
      const auto earlier = before.by_peer.find(id);
      if (earlier == before.by_peer.end()) continue;
      link.in_msgs_per_second = rate(increase(earlier->second.in_msgs, link.in_msgs), seconds);
      link.out_msgs_per_second = rate(increase(earlier->second.out_msgs, link.out_msgs), seconds);
    }
    before = std::move(report_);
  }

 private:
  const node* peer(node described) {
    if (const node* const known = all_.find(described.id)) return known;
    // The servers of that cluster answer, so the link's own peer will be known soon.
    if (kind_ == "gateway" && clusters_.contains(described.cluster)) return nullptr;
    const auto server = servers_.find(described.name);
    if (kind_ != "gateway" && server != servers_.end()) return server->second;
    if (is_full_) return nullptr;
    described.reporter = of_.id;
    const node* const added =
        all_.add(std::move(described), of_.links.contains(kind_), report_.time);
    is_full_ = added == nullptr;
    return added;
  }

  void add_gateway(const std::string& cluster, const json::value& gateway) {
    const json::value& connection = json_at(gateway, "/connection");
    if (!connection.is_object()) return;
    const node* const server = all_.find(name_at(connection, "/name"));
    add(server != nullptr
            ? server
            : peer(
                  {.id = "gateway:" + cluster, .name = cluster, .cluster = cluster, .kind = kind_}),
        connection);
  }

  void add(const node* to, const json::value& connection) {
    if (to == nullptr || to == &of_) return;
    node_link& link = report_.by_peer[to->id];
    link.rtt = name_at(connection, "/rtt");
    link.in_msgs += number_at(connection, "/in_msgs");
    link.out_msgs += number_at(connection, "/out_msgs");
    const json::value& own = json_at(connection, "/wirebird");
    link.flow_connections += list_at(own, "/connections").size();
    link.waits += number_at(own, "/waits_sent") + number_at(own, "/waits_received");
    link.is_silent = link.is_silent || flag_at(own, "/is_silent");
    link.pending_bytes +=
        number_at(connection, "/pending_size") + number_at(connection, "/pending_bytes");
  }

  roster& all_;
  node& of_;
  std::string kind_;
  link_report report_;
  // A hub may list thousands of leaf nodes, so none of them may cost a walk over the roster.
  std::map<std::string_view, const node*> servers_;  ///< those that answer, by name
  std::set<std::string_view> clusters_;              ///< of those servers
  bool is_full_ = false;                             ///< the roster has refused a node
};

void read_links(roster& all, node& of, std::string_view kind, const json::value& data, moment now) {
  using reading = void (link_reader::*)(const json::value&);
  constexpr std::array<std::tuple<std::string_view, const char*, reading>, 3> kinds{
      {{"ROUTEZ", "route", &link_reader::read_routez},
       {"LEAFZ", "leaf", &link_reader::read_leafz},
       {"GATEWAYZ", "gateway", &link_reader::read_gatewayz}}};
  for (const auto& [request, name, read] : kinds) {
    if (request != kind) continue;
    link_reader links(all, of, name, now);
    (links.*read)(data);
    links.finish();
  }
}

}  // namespace

void read_report(roster& all, std::string_view kind, std::string_view document, moment now) {
  const json::value whole = json_or_null(document);
  // The events about a server's end are the bare description of the server.
  const bool is_end = kind == "SHUTDOWN" || kind == "LAMEDUCK";
  const json::value& server =
      json_at(whole, "/server").is_object() ? json_at(whole, "/server") : whole;
  const std::string id = name_at(server, "/id");
  if (id.empty()) return;
  // A storage engine is a part of its node, but its SHUTDOWN event can arrive with its own ID.
  for (const json::value& tag : list_at(server, "/tags"))
    if (name_at(tag) == protocol::engine_tag) return;
  node* const from =
      all.on_server_message(id, name_at(server, "/name"), name_at(server, "/cluster"), now);
  if (from == nullptr) return;
  if (is_end) from->is_leaving = true;
  if (json_at(whole, "/statsz").is_object()) read_statsz(*from, json_at(whole, "/statsz"), now);
  const json::value& data = json_at(whole, "/data");
  // A node that is gone may lose its place in the roster while its links are read.
  if (!data.is_object() || from->is_gone()) return;
  for (const char* each : {"VARZ", "NODEZ", "TRAFFICZ", "LEAFZ", "GATEWAYZ"})
    if (kind == each) from->answer_times[each] = now.steady;
  read_link_facts(*from, kind, data, now);
  if (kind == "VARZ") read_varz(*from, data);
  if (kind == "NODEZ") read_nodez(*from, data);
  if (kind == "TRAFFICZ") {
    keep(*from, "rates", json_at(data, "/rates"));
    keep(*from, "traffic", data);
    from->history.clear();
  }
  read_links(all, *from, kind, data, now);
}

std::string without_users(std::string_view traffic) {
  json::value whole = json_or_null(traffic);
  for (const char* key : {"publishers", "subscribers"}) {
    json::value* const list = whole.is_object() ? whole.get_object().if_contains(key) : nullptr;
    if (list == nullptr || !list->is_array()) continue;
    for (json::value& each : list->get_array())
      if (each.is_object()) each.get_object().erase("user");
  }
  return json::serialize(whole);
}

std::optional<opened_answer> open_answer(std::string_view document) {
  const json::value whole = json_or_null(document);
  std::string id = name_at(whole, "/server/id");
  if (id.empty()) return std::nullopt;
  return opened_answer{std::move(id), json::serialize(json_at(whole, "/data")),
                       name_at(whole, "/error/description")};
}

}  // namespace wirebird::control::tier
