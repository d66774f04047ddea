#include "perf/load/comparison/saved_run.hh"

#include "perf/load/comparison/data_files.hh"
#include "perf/load/comparison/rows.hh"
#include "perf/load/comparison/texts.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace wirebird::load {

namespace {

using saved_value = boost::json::value;

constexpr std::string_view saved_format = "wirebird-bench rounds 1";
/// These bound the memory for a file that no run has written. A run has at most 98 loads.
constexpr std::size_t saved_loads_max = 128;
constexpr std::size_t saved_bytes_max = 128 * 1024 * 1024;
constexpr double saved_number_max = 1e15;

void save_load(protocol::json_text& json, const planned_load& load) {
  json.begin_object();
  json.add("id", load.id);
  json.add("title", load.title);
  json.add("pace", load.pace);
  json.add("command", load.command);
  json.add("mode", name_of(load.mode));
  json.add("rate", load.rate);
  json.begin_array("figures");
  for (const row_figure each : load.figures) json.element(names_of(each).key);
  json.end_array();
  json.add("jetstream_clients", load.jetstream_clients);
  json.add("own", load.is_own);
  json.add("writes_to_disk", load.writes_to_disk);
  json.end_object();
}

void save_series(protocol::json_text& json, const load_series& series) {
  json.begin_object();
  json.add("failure", series.failure);
  json.add("skipped", series.skipped);
  json.add("rounds_left_out", series.rounds_left_out);
  json.add("histogram_ns", series.latency.buckets_text());
  json.add("max_ns", series.latency.max_ns());
  json.begin_array("rounds");
  for (const round_result& round : series.rounds) {
    json.begin_object();
    for (const auto& [figure, value] : round.figures) json.add(names_of(figure).key, value);
    json.add("saturated", round.is_saturated);
    if (round.defect) json.add("invalid", name_of(*round.defect));
    json.add("clients_on_leader", round.clients_on_leader);
    json.end_object();
  }
  json.end_array();
  json.end_object();
}

void require_sound(bool is_sound) {
  if (!is_sound) throw start_error("it is damaged, or another version of this tool has written it");
}

std::string saved_text_at(const saved_value& from, std::string_view path) {
  return safe_text(text_at(from, path), {}, command_bytes_max);
}

double saved_number_in(const saved_value& from) {
  boost::system::error_code no_number;
  const auto number = from.to_number<double>(no_number);
  require_sound(!no_number && number >= 0 && number <= saved_number_max);
  return number;
}

planned_load load_in(const saved_value& from) {
  planned_load load{.id = name_at(from, "/id"),
                    .title = saved_text_at(from, "/title"),
                    .pace = saved_text_at(from, "/pace"),
                    .command = saved_text_at(from, "/command"),
                    .mode = mode_named(saved_text_at(from, "/mode")),
                    .rate = saved_number_in(json_at(from, "/rate")),
                    .jetstream_clients = number_at<std::uint32_t>(from, "/jetstream_clients"),
                    .is_own = flag_at(from, "/own"),
                    .writes_to_disk = flag_at(from, "/writes_to_disk")};
  require_sound(!load.id.empty() && load.id.size() <= 64 &&
                load.id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == load.id.npos);
  for (const saved_value& each : list_at(from, "/figures")) {
    const auto* const known = std::ranges::find(all_figures, text_at(each), &figure_names::key);
    require_sound(known != all_figures.end() && load.figures.size() < all_figures.size());
    load.figures.push_back(static_cast<row_figure>(known - all_figures.begin()));
  }
  return load;
}

round_result round_in(const saved_value& from) {
  round_result round{.is_saturated = flag_at(from, "/saturated"),
                     .clients_on_leader = number_at(from, "/clients_on_leader")};
  for (std::size_t i = 0; i < all_figures.size(); ++i) {
    const std::string path = "/" + std::string(all_figures.at(i).key);
    if (const saved_value& value = json_at(from, path); !value.is_null())
      round.figures[static_cast<row_figure>(i)] = saved_number_in(value);
  }
  for (const flaw kind : {flaw::foreign_messages, flaw::generator_starved, flaw::generator_limit})
    if (text_at(from, "/invalid") == name_of(kind)) round.defect = kind;
  return round;
}

void read_series(const saved_value& from, load_series& into) {
  into.failure = saved_text_at(from, "/failure");
  into.skipped = saved_text_at(from, "/skipped");
  into.rounds_left_out = number_at<std::uint16_t>(from, "/rounds_left_out");
  for (const saved_value& each : list_at(from, "/rounds")) into.rounds.push_back(round_in(each));
  const auto max_ns = number_at<std::int64_t>(from, "/max_ns");
  std::istringstream buckets(text_at(from, "/histogram_ns"));
  std::int64_t edge_ns = 0;
  for (double count = 0; buckets >> edge_ns && buckets.ignore() >> count;) {
    require_sound(count >= 0 &&
                  count + static_cast<double>(into.latency.count()) <= saved_number_max);
    into.latency.record(std::min(edge_ns, max_ns), static_cast<std::uint64_t>(count));
  }
  require_sound(buckets.eof());
}

compared_node node_in(const saved_value& from) {
  compared_node node{saved_text_at(from, "/url"),  saved_text_at(from, "/program"),
                     saved_text_at(from, "/name"), saved_text_at(from, "/cluster"),
                     flag_at(from, "/tls"),        flag_at(from, "/behind_balancer")};
  node.conditions = {.wirebird_version = saved_text_at(from, "/wirebird_version"),
                     .workers = number_at(from, "/workers"),
                     .idle = saved_text_at(from, "/idle"),
                     .sync_interval = saved_text_at(from, "/sync_interval")};
  if (json_at(from, "/durable").is_bool()) node.conditions.is_durable = flag_at(from, "/durable");
  return node;
}

void read_saved_server(const saved_value& from, std::size_t loads, compared_server& into) {
  constexpr std::size_t nodes_max = 9999;
  into.url = saved_text_at(from, "/url");
  into.program = saved_text_at(from, "/program");
  into.name = saved_text_at(from, "/name");
  into.outage = saved_text_at(from, "/outage");
  into.obstacle = saved_text_at(from, "/obstacle");
  require_sound(list_at(from, "/series").size() == loads &&
                list_at(from, "/nodes").size() <= nodes_max);
  for (const saved_value& each : list_at(from, "/nodes")) into.nodes.push_back(node_in(each));
  for (const saved_value& each : list_at(from, "/series"))
    read_series(each, into.series.emplace_back());
}

}  // namespace

std::string saved_text_of(const comparison& all) {
  protocol::json_text json(0);
  json.begin_object();
  json.add("format", saved_format);
  json.add("command", all.command);
  json.add("date", all.date);
  json.add("machine", all.machine);
  json.add("threads", all.threads);
  json.add("rounds", all.rounds);
  json.add("duration_ns", all.times.duration);
  json.add("interrupted", all.was_interrupted);
  json.add("replicas", all.jetstream.replicas);
  json.add("in_memory", all.jetstream.is_in_memory);
  json.add("domain", all.jetstream.domain);
  json.begin_array("loads");
  for (const planned_load& each : all.loads) save_load(json, each);
  json.end_array();
  json.begin_array("servers");
  for (const compared_server& server : all.servers) {
    json.begin_object();
    json.add("url", server.url);
    json.add("program", server.program);
    json.add("name", server.name);
    json.add("outage", server.outage);
    json.add("obstacle", server.obstacle);
    add_nodes(json, server);
    json.begin_array("series");
    for (const load_series& each : server.series) save_series(json, each);
    json.end_array();
    json.end_object();
  }
  json.end_array();
  json.end_object();
  return std::move(json).take() + "\n";
}

comparison comparison_in(std::string_view saved_text) {
  const saved_value root = json_or_null(saved_text);
  const boost::json::array& loads = list_at(root, "/loads");
  const boost::json::array& servers = list_at(root, "/servers");
  require_sound(text_at(root, "/format") == saved_format && !loads.empty() &&
                loads.size() <= saved_loads_max && !servers.empty() &&
                servers.size() <= compared_servers_max);
  comparison all;
  all.command = saved_text_at(root, "/command");
  all.date = saved_text_at(root, "/date");
  all.machine = saved_text_at(root, "/machine");
  all.threads = number_at(root, "/threads");
  all.rounds = number_at(root, "/rounds");
  all.times.duration = number_at<nanoseconds>(root, "/duration_ns");
  all.was_interrupted = flag_at(root, "/interrupted");
  all.jetstream.replicas = number_at<std::uint32_t>(root, "/replicas");
  all.jetstream.is_in_memory = flag_at(root, "/in_memory");
  all.jetstream.domain = saved_text_at(root, "/domain");
  for (const saved_value& each : loads) all.loads.push_back(load_in(each));
  for (const saved_value& each : servers) {
    compared_server& server = all.servers.emplace_back();
    server.letter = static_cast<char>('A' + all.servers.size() - 1);
    read_saved_server(each, loads.size(), server);
  }
  return all;
}

std::string read_result_file(const std::string& path) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error) throw start_error(error.message());
  require_sound(size <= saved_bytes_max);
  std::string text(size, '\0');
  if (!std::ifstream(path, std::ios::binary).read(text.data(), static_cast<std::streamsize>(size)))
    throw start_error("it cannot be read");
  return text;
}

}  // namespace wirebird::load
